---
- name: Verify
  hosts: wk_stack
  gather_facts: false
  vars:
    elsewhere: "{{ runs_dir | dirname }}/elsewhere"
    headings: [Scenario, Evidence, Classification, Hypothesis, Next Experiment, Fix Eligibility]
    expected:
      - {bundle: p01, category: send_path, nodes: [wk-node2]}
      - {bundle: c02, category: client_bottleneck, nodes: []}
      - {bundle: h02, category: healthy, nodes: []}
      - {bundle: r01, category: insufficient_evidence, nodes: []}
  tasks:
    - name: Look at verdicts, summaries and pages
      ansible.builtin.assert:
        that:
          - verdict.category == item.category
          - verdict.nodes == item.nodes
          - summary | regex_findall('(?m)^## (.+)$') == headings
          - page is search('</html>')
        fail_msg: "{{ item.bundle }}: {{ verdict.category }} on {{ verdict.nodes }}"
        quiet: true
      vars:
        out: "{{ runs_dir }}/out/{{ item.bundle }}"
        verdict: "{{ lookup('ansible.builtin.file', out ~ '/verdict.json') | from_json }}"
        summary: "{{ lookup('ansible.builtin.file', out ~ '/summary.md') }}"
        page: "{{ lookup('ansible.builtin.file', out ~ '/report.html') }}"
      loop: "{{ expected }}"
      loop_control:
        label: "{{ item.bundle }}"

    - name: Move a bundle to where nobody's runs are
      ansible.builtin.command:
        argv: [mv, "{{ runs_dir }}/p01", "{{ elsewhere }}"]
        creates: "{{ elsewhere }}"

    - name: Judge it again
      ansible.builtin.include_role:
        name: wukongim.triage.report
      vars:
        report_bundle: "{{ elsewhere }}"
        report_out: "{{ runs_dir }}/out/elsewhere"

    - name: It is the same, byte for byte
      ansible.builtin.command:
        argv: [cmp, "{{ runs_dir }}/out/p01/verdict.json", "{{ runs_dir }}/out/elsewhere/verdict.json"]
      changed_when: false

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
