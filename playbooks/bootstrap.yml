---
# Creates data_root and host_dir on the hosts. If the remote user lacks permission, root creates them for that user.
# Pass -K if sudo needs a password.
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

    - name: Get the remote user
      ansible.builtin.command:
        argv: [id, -u]
      register: bootstrap_user
      changed_when: false
      check_mode: false

    - name: Create the directories
      ansible.builtin.command:
        argv: [mkdir, -p, "{{ item }}"]
        creates: "{{ item }}"
      loop: ["{{ wk_request.data_root }}", "{{ wk_request.host_dir }}"]
      register: bootstrap_made
      failed_when: false

    - name: Create the remaining directories as root
      ansible.builtin.shell:
        # The user also owns any parent directories that are created here.
        cmd: >-
          first="$wanted"; while [ ! -e "$(dirname "$first")" ]; do first=$(dirname "$first"); done;
          mkdir -p "$wanted" && chown -R {{ bootstrap_user.stdout }} "$first"
        creates: "{{ item }}"
      environment:
        wanted: "{{ item }}"
      become: true
      loop: "{{ bootstrap_made.results | selectattr('rc', 'defined') | selectattr('rc') | map(attribute='item') }}"

    - name: Publish the result
      ansible.builtin.import_tasks: tasks/succeeded.yml

- name: Fail if the inventory has no hosts
  ansible.builtin.import_playbook: plays/require_hosts.yml
