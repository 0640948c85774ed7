---
# Signal the processes early, because every task is several times slower under load. Role stack waits for them to exit
# when it removes them.
- name: Check that the locks are still held
  wukongim.triage.wk_lock:
    state: kept
    request: "{{ run_each }}"
  loop: "{{ run_ending }}"
  loop_control:
    loop_var: run_each
    label: "{{ run_each.bundle_id }}"
  register: run_locks

- name: Let the load and the nodes shut down
  ansible.builtin.raw: >-
    trap '' HUP;
    {% for member in run_members_here %}
    {{ member.verbs.stop | map('quote') | join(' ') }} < /dev/null > /dev/null 2>&1 &
    {% endfor %}
  changed_when: true
  when:
    - not ansible_check_mode
    - run_locks.results | rejectattr('lost', 'defined') | list | length == 0
    - run_locks.results | selectattr('lost') | list | length == 0
    # A collector that still runs would take this for a crash.
    - ansible_play_hosts_all | map('extract', hostvars) | map(attribute='evidence_result.done', default=true) is all
    - run_members_here | length > 0
