---
# The default: the inventory that your first run had, or else compose. See "wktriage check --help".
plugin: wukongim.triage.remembered
