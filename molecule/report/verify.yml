---
- name: Verify
  hosts: wk_stack
  gather_facts: false
  vars:
    elsewhere: "{{ runs_dir | dirname }}/elsewhere"
    headings: [Scenario, Evidence, Classification, Hypothesis, Next Experiment, Fix Eligibility]
    verdict: "{{ lookup('ansible.builtin.file', runs_dir ~ '/p01/verdict.json') | from_json }}"
  tasks:
    - name: Look at verdict, summary and page
      ansible.builtin.assert:
        that:
          - verdict.category == 'send_path'
          - lookup('ansible.builtin.file', runs_dir ~ '/p01/summary.md') | regex_findall('(?m)^## (.+)$') == headings
          - lookup('ansible.builtin.file', runs_dir ~ '/p01/report.html') is search('</html>')
        fail_msg: "Got {{ verdict.category }}"
        quiet: true

    - name: Move a bundle to where nobody's runs are
      ansible.builtin.command:
        argv: [mv, "{{ runs_dir }}/p01", "{{ elsewhere }}"]
        creates: "{{ elsewhere }}"

    - name: Judge into a bundle that someone else made
      block:
        - name: Judge
          ansible.builtin.include_role:
            name: wukongim.triage.report
          vars:
            report_bundle: "{{ elsewhere }}"

        - name: Note that nobody refused
          ansible.builtin.set_fact:
            refused_with: ""
      rescue:
        - name: Note what was said
          ansible.builtin.set_fact:
            refused_with: "{{ ansible_failed_result.msg }}"

    - name: It was not written into
      ansible.builtin.assert:
        that: "'--out' in refused_with"
        fail_msg: "Got {{ refused_with }}"
        quiet: true
