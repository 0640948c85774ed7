---
DOCUMENTATION:
  name: summary
  short_description: Render a verdict as Markdown
  author: WuKongIM triage harness authors (@WuKongIM)
  description:
    - Returns the text of C(summary.md), or that of your own template. Evidence is never evaluated as a template.
  positional: template
  options:
    _input:
      description: A verdict from the filter C(classify).
      type: dict
      required: true
    template:
      description:
        - Path of your own Jinja template; empty for the standard summary.
        - It gets C(verdict), C(cases), and the filter C(md), which escapes evidence for Markdown. It can include
          C(summary.md.j2). Ansible's variables and filters are not available in it.
      type: str
      default: ""
    run:
      description: >-
        The run that the verdict belongs to. If set, the summary mentions any evidence that is still on the hosts.
      type: str
      default: ""
    runs_dir:
      description: The directory that contains your runs. If empty, C(runs) is used.
      type: str
      default: ""
    link_cases:
      description: Whether to link to the cases that use O(run). The links work from the run's directory.
      type: bool
      default: false
    checkout:
      description: A WuKongIM checkout. With it and O(run), the summary has the source line of the cause.
      type: str
      default: ""
EXAMPLES: |
  - name: Render a verdict as Markdown
    ansible.builtin.debug:
      msg: "{{ 'latest' | wukongim.triage.classify | wukongim.triage.summary('ticket.md.j2') }}"
RETURN:
  _value:
    description: The summary.
    type: str
