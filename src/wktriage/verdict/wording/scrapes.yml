---
# What scrapes of /metrics show by themselves (scrapes.py). `times` is a ScrapedTimes of diagnosis/scrapes.py.

scraped_timer: >-
  {{ timer.mean | show('s') }}
  {%- set slowest, most = timer.by_node | dictsort(by='value') | last %}
  {%- if most >= 2 * timer.by_node.values() | min and most > timer.mean %} ({{ most | show('s') }} on {{ slowest }})
  {%- endif %}
scraped_headline: >-
  {% set stages = times.stages %}
  {% set timer = stages.get('send') or stages.get('commit') or (stages.values() | list + times.timers + [none])[0] %}
  {% if timer %}
  {{ 'Since the start' if times.since_start == times.nodes else 'Between the metric scrapes' }},
  {{ scraped_stage_names.get(timer.name, timer.name) | clean(120) }} took {% include 'scraped_timer' %} on average
  (measured {{ timer.observations | counted('time') }}).
  {% if timer.name == 'send' and 'gateway' in stages and stages.gateway.mean > timer.mean / 10 %}Before that, it waited
  {% with timer = stages.gateway %}{% include 'scraped_timer' %}{% endwith %} for a gateway worker.{% endif %}
  {% if slow_commits and timer.name != 'commit' %}
  A commit to the disk took {% with timer = stages.commit %}{% include 'scraped_timer' %}{% endwith %}.{% endif %}
  {% if slow_commits %}A commit normally takes under 10 ms.{% endif %}
  {% else %}These metrics contain no latencies. The _sum and _count series of a non-empty histogram are required.
  {% endif %}
  {% if times.failed_sends %}{{ times.failed_sends | counted('send') }} failed.{% endif %}
  {% for queue in times.queues[:1] if not timer or queue.length >= 100 %}
  {{ queue.length | counted('item') }} waited in {{ queue.name | clean(120) }}.{% endfor %}
scraped_step: >-
  {% if slow_commits %}Check the disk with "iostat -x 1", and look for an I/O limit. A CPU-saturated host also slows
  down commits.
  {% else %}Metrics show where the time is spent, but not why.{% endif %}
  {% if times.since_start or not times.nodes %}To isolate the problem, save the full /metrics of each node before and
  after it occurs, and classify the files together.
  {% elif times.partial %}One scrape is incomplete, and may hide the problem. Also classify the more complete scrape
  separately.
  {% elif not slow_commits and times.stages %}To find the cause, run "wktriage triage --attach" while the problem
  occurs.{% endif %}
scraped_read: >-
  {{ times.scrapes | counted('scrape') }}{% if times.nodes %} of {{ times.nodes | length | counted('node') }}{% endif %}
  {%- if times.since_start %}, counted since {{ times.since_start | some }} started, because there is no earlier scrape
  of the
  same process{% endif %}
  {%- if times.partial %}; for {{ times.partial | some }}, only the series in both scrapes are used{% endif %}
  {%- if times.unused %}; not used: {{ times.unused | some }} (only the first and last readable scrape of a node's
  latest process are used){% endif %}
scraped_stages: >-
  These times are averages.
  {% for timer in timers %}
  {{ scraped_stage_names[timer.name] | capitalize if timer.name in scraped_stage_names else timer.name | clean(120) }}
  took {% include 'scraped_timer' %}.
  {% endfor %}
scraped_queues: >-
  {% for timer in waits %}{{ 'Work waited' if loop.first }} {% include 'scraped_timer' %} in the queue of
  {{ timer.name | clean(120) }}{{ '.' if loop.last else ',' }} {% endfor %}
  {% for queue in queues %}{{ 'Queued at the last scrape:' if loop.first }} {{ queue.length | show }} in
  {{ queue.name | clean(120) }} on {{ queue.node }}
  {%- if queue.before is not none %} ({{ queue.before | show }} before){% endif %}{{ '.' if loop.last else ',' }}
  {% endfor %}

words:
  scraped_stage_names:
    send: handling a send
    gateway: waiting for a gateway worker
    create: creating a channel
    append: an append
    append_pool: waiting for a store worker
    followers: an exchange with a follower
    commit: a commit to the disk
    delivery: a batch of deliveries
    push: a push to a receiver's node
