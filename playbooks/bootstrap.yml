---
# Makes data_root and host_dir on hosts where they are missing: by the play's user, and where that
# one may not, by root for it (-K asks for the password of sudo).
- name: Bootstrap
  hosts: wk_stack
  gather_facts: false
  tasks:
    - name: Check the request
      ansible.builtin.import_role:
        name: wukongim.triage.preflight
        tasks_from: request
      vars:
        preflight_only_check: true

    - name: Ask who the user is
      ansible.builtin.command:
        argv: [id, -u]
      register: bootstrap_user
      changed_when: false
      check_mode: false

    - name: Make the directories
      ansible.builtin.command:
        argv: [mkdir, -p, "{{ item }}"]
        creates: "{{ item }}"
      loop: ["{{ wk_request.data_root }}", "{{ wk_request.host_dir }}"]
      register: bootstrap_made
      failed_when: false

    - name: Make the other directories as root
      ansible.builtin.shell:
        # What was not there before is the user's, the directories above included.
        cmd: >-
          first="$wanted"; while [ ! -e "$(dirname "$first")" ]; do first=$(dirname "$first"); done;
          mkdir -p "$wanted" && chown -R {{ bootstrap_user.stdout }} "$first"
        creates: "{{ item }}"
      environment:
        wanted: "{{ item }}"
      become: true
      loop: "{{ bootstrap_made.results | selectattr('rc', 'defined') | selectattr('rc') | map(attribute='item') }}"

    - name: Answer
      ansible.builtin.import_tasks: tasks/succeeded.yml

- name: Fail without hosts
  ansible.builtin.import_playbook: plays/require_hosts.yml
