---
# Runs a playbook on the hosts as a person does. `ask.says`: it fails and says so; `ask.end`: it
# ends well and says so. `ask.interrupted`: it gets a Ctrl-C in the window, after another
# controller has asked for the same hosts.
- name: "Run a playbook: {{ ask.says | default('it ends well') }}"
  ansible.builtin.command:
    argv: >-
      {{ (['sh', project ~ '/molecule/remote/files/interrupted.sh'] if ask.interrupted is defined else []) +
         ['ansible-playbook', '-i', base ~ '/hosts.yml', project ~ '/' ~ ask.playbook | default('triage.yml'),
          '-e', 'wukongim_binary=' ~ wukongim_binary, '-e', 'wkbench_binary=' ~ wkbench_binary,
          '-e', 'runs_dir=' ~ base ~ '/here/runs', '-e', 'data_root=' ~ base ~ '/here/data',
          '-e', 'stack_project=wktriage-remote', '-e', 'profile_seconds=0', '-e', 'fail_on=never',
          '-e', 'duration=15', '-e', {'wk_first_port': wk_first_port} | to_json] + ask.more | default([]) }}
    chdir: "{{ project }}"
  environment:
    ANSIBLE_STDOUT_CALLBACK: ansible.builtin.default
    ANSIBLE_CONFIG: "{{ project }}/ansible.cfg"
    # A connection that is open already asks no host for its key.
    ANSIBLE_SSH_ARGS: >-
      -o ControlMaster={{ 'no -o ControlPath=none' if ask.anew is defined else 'auto -o ControlPersist=30s' }}
  register: asked
  changed_when: true
  failed_when: (asked.rc == 0) == (ask.says is defined)

- name: Look at what was said
  ansible.builtin.assert:
    that: (ask.says | default(ask.end | default('failed=0'))) in asked.stdout ~ asked.stderr
    fail_msg: "Got {{ asked.stdout }}"
    quiet: true
