---
# The default inventory. It loads the inventory that your first run saved, or compose if none is saved. See "wktriage
# check --help".
plugin: wukongim.triage.remembered
