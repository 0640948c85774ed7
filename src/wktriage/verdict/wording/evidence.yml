---
# One line about each kind of evidence (Jinja; see evidence_summary.py). `value` returns a signal's value.

files: >-
  {{ sizes | length }} of {{ expected | counted('file') }}, {{ sizes | sum | show('bytes') }}
  {%- for name, error in errors[:4] %};
  {{ 'not fetched:' if loop.first }} {{ name }}: {{ error | clean(80) }}{% endfor %}
status: >-
  {% set samples, coverage = value('status_samples'), value('status_coverage') %}
  {% set unreadable, late = value('status_unreadable_rows'), value('collector_jitter_p99_ms') %}
  {% set cost = value('collector_cpu_ratio') %}
  {% if not exists %}none{% else %}
  {{ 'no sample in a known window' if samples is none else samples | counted('sample') ~ ' in the window' }}
  {%- if coverage is not none %}, {{ coverage | show('share') }} of the expected number{% endif %}
  {%- if unreadable %}, {{ unreadable | counted('unreadable row') }}{% endif %}
  {%- if late is not none %}, p99 sampling delay {{ late | show('ms') }}{% endif %}
  {%- if cost is not none %}, collecting took {{ cost | show('share') }} of a core{% endif %}
  {% endif %}
metrics: >-
  {{ files }}
  {%- if between %}, {{ between | counted('scrape') }} in between{% endif %}
  {%- if prometheus %}, from Prometheus with {{ prometheus[0] | clean }}{% endif %}
  {%- if scraped_once %}, counted since each node started{% endif %}
  {%- if cost %}; a message costs {{ cost.text }}{% endif %}
pprof: "{{ (findings | join(' ')).removesuffix('.') or 'nothing readable in ' ~ files }}"
