---
- name: Refuse a summary template that does not exist
  ansible.builtin.fail:
    msg: "no file {{ report_summary_template }}: set report_summary_template to the path of your template"
  run_once: true
  when:
    - report_summary_template | default('') is truthy
    - report_summary_template | expanduser is not file

- name: Check the request
  ansible.builtin.import_tasks: claim.yml

- name: Check the hosts
  ansible.builtin.import_tasks: look.yml
  tags: [preflight]
