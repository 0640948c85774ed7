---
# Maps files of WuKongIM's own tools (regular expressions) to their names in a bundle.
# {id} is the number of the node, {ms} the time of the scrape in milliseconds.
# bench-wukongim-*.sh, and scrapes that are named alike. gate.py reads the folder of the chat-lifecycle gate.
metrics/(?:(?P<rate>\d[^/]*)/)?(?P<node>node-\d+|[^/-]+)-before\.prom: metrics/node{id}-before.prom
metrics/(?:(?P<rate>\d[^/]*)/)?(?P<node>node-\d+|[^/-]+)-after\.prom: metrics/node{id}.prom
metrics/(?:(?P<rate>\d[^/]*)/)?(?P<node>node-\d+|[^/-]+)-sample-\d+\.prom: metrics/series/node{id}/{ms}.prom
pprof/run/(?P<rate>[^/]+)/(?P<node>[^/]+)-(?P<kind>cpu\.pb\.gz): pprof/node{id}-{kind}
pprof/after/(?P<node>[^/]+)-(?P<kind>heap\.pb\.gz|goroutine\.txt): pprof/node{id}-{kind}
# Those from under load replace those from after it.
pprof/run/(?P<rate>[^/]+)/(?P<node>[^/]+)-(?P<kind>heap\.pb\.gz|goroutine\.txt): pprof/node{id}-{kind}
logs/after/(?P<node>node\d+)\.log: logs/compose/wk-node{id}.log
logs/(?P<node>node\d+)/(?P<kind>app|error|warn|debug)\.log: logs/{kind}/wk-node{id}.log
config/(?:wukongim-)?(?P<node>node\d+)\.toml: config/node{id}.toml
(?P<kind>env|git)\.txt: "{kind}.txt"
