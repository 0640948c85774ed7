---
site_name: WuKongIM triage
site_dir: build/site
theme:
  name: readthedocs
  highlightjs: false  # The site must work offline.
extra_css: [site.css]
hooks: [tools/docs/site_hooks.py]
markdown_extensions:
  - toc: {permalink: true}
validation:
  omitted_files: warn
  unrecognized_links: warn
  anchors: warn
not_in_nav: |
  /measurements/
  /project/roles/
nav:
  - index.md
  - Tutorials:
      - tutorials/first-run.md
      - tutorials/find-slow-code.md
      - tutorials/verify-a-fix.md
      - tutorials/lost-deliveries.md
      - tutorials/stale-members.md
  - How-to guides:
      - how-to/install.md
      - how-to/your-cluster.md
      - how-to/remote-hosts.md
      - how-to/report.md
      - how-to/faults.md
      - how-to/add-a-scenario.md
      - how-to/running-cluster.md
      - how-to/logs.md
      - how-to/gate.md
      - how-to/experiments.md
      - how-to/comparisons.md
      - how-to/capacity.md
      - how-to/scale.md
      - how-to/share.md
      - how-to/automation.md
      - how-to/extend.md
  - Explanation:
      - explanation/analysis.md
      - explanation/client-results.md
      - explanation/critical-path.md
      - explanation/statistics.md
      - explanation/accuracy.md
      - explanation/architecture.md
  - Reference:
      - reference/glossary.md
      - reference/command.md
      - reference/versions.md
      - reference/scenarios.md
      - reference/knobs.md
      - reference/signals.md
      - reference/causes.md
      - reference/rules.md
      - reference/bundle.md
      - reference/incidents.md
      - reference/faults.md
      - reference/plugins.md
      - dependencies.md
  - Project:
      - project/CHANGELOG.md
      - project/CONTRIBUTING.md
      - project/SECURITY.md
