---
# This only fills the controller's cache. Check mode needs it too, because the plan depends on the programs.
- name: Download the release to the controller
  delegate_to: localhost
  run_once: true
  check_mode: false
  vars:
    ansible_become: false
  block:
    - name: Create the release's directory
      ansible.builtin.file:
        path: "{{ stack_request.code.directory }}"
        state: directory
        mode: "0700"

    - name: Download and verify the archive for each platform
      ansible.builtin.get_url:
        url: "{{ stack_download.url }}"
        checksum: sha256:{{ stack_download.checksums }}
        dest: "{{ stack_download.dest }}"
        mode: "0600"
        timeout: 30
      loop: "{{ stack_downloads }}"
      loop_control:
        loop_var: stack_download
        label: "{{ stack_download.dest | basename }}"
      register: stack_downloaded
      # The next task explains a failure.
      failed_when: false

- name: Check the downloads
  wukongim.triage.wk_stack:
    state: downloaded
    request: "{{ stack_request }}"
    downloads: "{{ stack_downloaded.results }}"
  run_once: true
