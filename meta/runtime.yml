---
requires_ansible: ">=2.19.0,<2.22.0"
# So that their tasks end with the playbook's process.
plugin_routing:
  modules:
    wk_compose:
      action_plugin: wukongim.triage.wk_on_host
    wk_members:
      action_plugin: wukongim.triage.wk_on_host
    wk_processes:
      action_plugin: wukongim.triage.wk_on_host
    wk_purge:
      action_plugin: wukongim.triage.wk_on_host
