---
site_name: WuKongIM triage
site_dir: build/site
theme:
  name: readthedocs
  highlightjs: false  # The site must work offline.
hooks: [tools/docs/site_hooks.py]
markdown_extensions:
  - toc: {permalink: true}
validation:
  omitted_files: info
  unrecognized_links: warn
  anchors: warn
