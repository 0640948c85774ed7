---
- name: Prepare each run
  ansible.builtin.include_tasks: prepare.yml
  loop: "{{ pair_extra_vars }}"
  loop_control:
    loop_var: pair_side
    index_var: pair_position
    label: "{{ pair_position + 1 }}"

- name: Run both scenarios
  ansible.builtin.import_tasks: run.yml

- name: Classify the bundles and write the reports
  ansible.builtin.include_role:
    name: wukongim.triage.report
  vars:
    report_bundle: "{{ pair_request.runs_dir }}/{{ pair_request.bundle_id }}"
  loop: "{{ pair_requests }}"
  loop_control:
    loop_var: pair_request
    label: "{{ pair_request.bundle_id }}"
  when: pair_judge
