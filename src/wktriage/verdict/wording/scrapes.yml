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
  {{ 'Since the start' if times.since_start == times.nodes else 'Between the scrapes' }},
  {{ scraped_stage_names.get(timer.name, timer.name) | clean(120) }} took {% include 'scraped_timer' %} on average,
  {{ timer.observations | counted('time') }}.
  {% if timer.name == 'send' and 'gateway' in stages and stages.gateway.mean > timer.mean / 10 %}Before that, it waited
  {% with timer = stages.gateway %}{% include 'scraped_timer' %}{% endwith %} for a gateway worker.{% endif %}
  {% if slow_commits and timer.name != 'commit' %}
  A commit to the disk took {% with timer = stages.commit %}{% include 'scraped_timer' %}{% endwith %}.{% endif %}
  {% if slow_commits %}A healthy one takes under 10 ms.{% endif %}
  {% else %}These metrics show no times: that takes the _sum and _count of a histogram that has counted something.
  {% endif %}
  {% if times.failed_sends %}{{ times.failed_sends | counted('send') }} failed.{% endif %}
  {% for queue in times.queues[:1] if not timer or queue.length >= 100 %}
  {{ queue.length | counted('item') }} waited in {{ queue.name | clean(120) }}.{% endfor %}
scraped_step: >-
  {% if slow_commits %}Check the disk with "iostat -x 1", and for a limit on its writes. A host without free CPU makes
  commits slow, too.
  {% else %}Scrapes show where the time goes, but not why, nor whether that is too slow for you.{% endif %}
  {% if times.since_start or not times.nodes %}To see only the time of the problem, save the whole /metrics of each node
  before and after it, and classify them together.
  {% elif times.partial %}One scrape is incomplete, and may hide the problem: classify the fuller one alone, too.
  {% elif not slow_commits and times.stages %}For the cause, use "wktriage triage --attach" while it lasts.{% endif %}
scraped_read: >-
  {{ times.scrapes | counted('scrape') }}{% if times.nodes %} of {{ times.nodes | length | counted('node') }}{% endif %}
  {%- if times.since_start %}, counted since {{ times.since_start | some }} started, as there is no earlier one of the
  same process{% endif %}
  {%- if times.partial %}; of {{ times.partial | some }}, only the series that both scrapes have{% endif %}
  {%- if times.unused %}; not used: {{ times.unused | some }} (only the first and last readable scrape of a node's
  latest process count){% endif %}
scraped_stages: >-
  On average:
  {% for timer in timers %}{{ scraped_stage_names.get(timer.name, timer.name) | clean(120) }}
  {% include 'scraped_timer' %}{{ '.' if loop.last else ';' }} {% endfor %}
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
