---
DOCUMENTATION:
  name: classify
  short_description: Classify a bundle and return its verdict
  author: WuKongIM triage harness authors (@WuKongIM)
  description:
    - Reads the bundle on the controller and writes nothing. The verdict is what C(verdict.json) contains, with
      C(category), C(headline), C(nodes) and C(reasons); C(schemas/verdict.schema.json) lists all keys.
    - Each call classifies the bundle again. To use a verdict more than once, keep it with C(set_fact).
  positional: runs_dir
  options:
    _input:
      description: A directory, a tar archive, a run's id, an incident's name or C(latest).
      type: str
      required: true
    runs_dir:
      description: The directory that contains your runs. If empty, C(runs) is used.
      type: str
      default: ""
EXAMPLES: |
  - name: Classify a bundle and return its verdict
    ansible.builtin.debug:
      msg: "{{ ('latest' | wukongim.triage.classify).headline }}"
RETURN:
  _value:
    description: The verdict.
    type: dict
