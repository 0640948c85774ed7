---
# The sentence for each fact of a finding, by the name of its class (Jinja). A template has the fields of its fact, and
# the finding as `finding`. The filters are in templates.py. A finding's sentences are joined in the order of its facts.

# detectors/changes.py
Grew: >-
  {% set unit = {'cpu': 's', 'wait': 's', 'allocations': 'count'}.get(finding.kind, 'bytes') %}
  {{ finding.frame | named }}
  {{ {
  'cpu': 'uses %s of CPU time per message',
  'wait': 'waits %s per message',
  'allocated_bytes': 'allocates %s per message',
  'allocations': 'makes %s allocations per message',
  'heap': 'holds %s of the live heap',
  }[finding.kind] | format(now | show(unit)) }}
  {%- if callee %}, in {{ callee.rpartition('/')[2].replace('[...]', '') }}{% endif %}.
  {{ 'In the reference run, this cost was %s.' | format(before | show(unit)) if before else 'This cost is new.' }}

# detectors/contention.py
Contended: >-
  {% if holds %}
  The lock that {{ finding.frame | named }} holds made other goroutines wait for {{ seconds | show('s') }} in total,
  which is {{ finding.share | show('share') }} of the delay in the mutex profile.
  {% else %}
  The block profile shows that goroutines waited {{ activities.get(finding.kind, activities.result).waiter }} in
  {{ finding.frame | named }} for {{ seconds | show('s') }} in total.
  {% endif %}
DelayInTable: "{{ finding.frame | named }} accounts for {{ finding.share | show('share') }} of the delay in the table."

# detectors/costs.py
Consumes: >-
  {% set unit = {'cpu': 's', 'allocations': 'count'}.get(finding.kind, 'bytes') %}
  {{ finding.frame | named }}
  {%- if siblings %}, with {{ siblings | counted('other method') }} of its type,
  {%- elif with_callees %}, with the functions that it calls,{% endif %}
  {{ {
  'cpu': 'uses %s of the CPU time',
  'allocated_bytes': 'accounts for %s of the allocated bytes',
  'allocations': 'makes %s of the allocations',
  'heap': 'holds %s of the live heap',
  }[finding.kind] | format(finding.share | show('share')) }}
  {%- if finding.nodes %} of {{ finding.nodes | listing }}{% endif %}
  {%- if finding.per_message is not none %}: {{ finding.per_message | show(unit) }} per message
  {%- elif live_bytes %}: {{ live_bytes | show('bytes') }}
  {%- elif since_start %} since the start{% endif %}.
CallsConsumer: It may call {{ callee.name }} too often.

# detectors/crashes.py
Crashed: >-
  {{ nodes | listing or 'The process' }}
  {% if exited %}exited
  {%- elif (finding.error or '').startswith(('fatal error: ', 'SIG')) %}crashed
  {%- else %}panicked{% endif %}
  {%- if finding.frames %} in {{ finding.frame | named }}{% endif %}
  {%- if finding.error %}: "{{ finding.error }}"{% endif %}.
  {% if not finding.frames %}
  {{ 'The stack trace contains only functions of Go itself' if has_stack else 'No stack trace was found' }}.
  {% elif not finding.frame.own %}This function is in a dependency. The program's own code is not on the stack.
  {% elif raised_in %}The failure started in the dependency {{ raised_in | named }}.{% endif %}
Raced: >-
  {{ nodes | listing or 'The process' }} had a data race
  {%- if lines %} {{ 'between' if lines[1:] else 'in' }} {{ lines | map('named') | listing }}{% endif %}.
Repeated: That happened {{ 'at least' if capped }} {{ times | counted('time') }}.

# detectors/errors.py
Logged: >-
  {# N stands for words that differ from line to line. #}
  The error "{{ (' ' ~ finding.error ~ ' ') | replace(' N ', ' … ') | replace(' N: ', ' …: ') | trim }}"
  was logged {{ count | counted('time') }}
  {%- if finding.frame.file %} at {{ finding.frame.file }}:{{ finding.frame.line }}{% endif %}.
  {% if failures %}In the same run, {{ failures | counted('message') }} failed.{% endif %}
Occurs: >-
  {% with message=message, detailed=true, known_day='' %}The log has {% include 'standalone_message' %}.{% endwith %}

# detectors/leaks.py
GoroutinesGrow: >-
  Goroutines accumulate in {{ finding.frame | named }}. Their number grew by {{ added | show }} during the measurement
  and is still growing.
ManyGoroutines: >-
  {{ count | show }} of {{ total | show }} goroutines are in {{ finding.frame | named }}
  {%- if inside %}, inside the dependency {{ inside | named }}{% endif %}.
  {% if at_first is none %}Another dump would show whether they leak.
  {% else %}The first dump had {{ at_first | show }}.{% endif %}
HeapGrows: >-
  {{ finding.frame | named }} {{ 'leaks' if large else 'may leak' }} memory. The live heap keeps growing by
  {{ (60 * bytes_per_second) | show('bytes') }} per minute
  {%- if finding.per_message %} ({{ finding.per_message | show('bytes') }} per message){% endif %}.

# detectors/waits.py
Waited: >-
  {% set who = 'Deliveries' if of_deliveries else 'Sends' %}
  {% set where = activities[activity].waiter ~ ' in ' ~ finding.frame | named %}
  {% if finding.per_message and latency and finding.per_message <= latency %}
  {{ who }} take {{ latency | show('s') }}. They wait {{ finding.per_message | show('s') }} {{ where }}.
  {% else %}
  {{ goroutines | goroutines }} waited {{ where }}.
  {% if finding.per_message and latency %}{{ who }} take {{ latency | show('s') }}.{% endif %}
  {% endif %}
WaitedInDumps: >-
  {{ counts[-1] | goroutines }} waited {{ activities[activity].waiter }} in {{ finding.frame | named }}
  {%- if minutes %}, for {{ 'up to ' if counts[-1] > 1 }}{{ minutes | counted('minute') }}{% endif %}
  {%- if counts[1:] %}, in the last of {{ counts | length }} dumps. Their number
  {% if counts[-1] == counts[0] %}was {{ counts[0] | show }} in the first dump as well
  {%- else %}{{ 'grew' if counts[-1] > counts[0] else 'fell' }} from {{ counts[0] | show }} to {{ counts[-1] | show }}
  {%- endif %}{% endif %}.
WorkersWait: >-
  Work is piling up. The workers spend {{ finding.share | show('share') }} of their time waiting
  {{ activities[activity].waiter }} in {{ finding.frame | named }}.
Stuck: >-
  {{ goroutines | goroutines }} got stuck on a lock in {{ finding.frame | named }}. The lock holder was not found.
StuckOnChannel: A worker stays blocked on a full channel in {{ finding.frame | named }}.
MayBeStuck: Another dump would show whether it is stuck.
MayHoldItself: If its caller {{ frame | named }} holds that lock, it is a deadlock.
Unserved: No goroutine was seen doing the work that they wait for.
BlocksOthers: This includes waits in {{ frame | named }} for a lock that this code holds.
Holder: >-
  The lock holder {{ activities[activity].holder }}
  {{ 'at ' ~ frame.position if same_function else 'in ' ~ frame | named }}.

# findings/finding.py: what fixing it could gain.
Gain: >-
  {% set whole, unit = budgets[budget] %}
  {% if budget in ('memory', 'goroutines') and not changed %}
  A fix saves {{ share | show('share') }} of {{ whole }} now, and the saving grows with every message.
  {% else %}
  A fix saves at most {{ share | show('share') }} of {{ whole }}
  {%- if amount %}: {{ amount | show(unit) }} per message{% endif %}.
  {% endif %}

# Words that every template can use.
words:
  activities:
    lock: {waiter: for a lock, holder: waits for another lock}
    sleep: {waiter: for a sleep to end, holder: sleeps}
    full_channel: {waiter: on a full channel, holder: waits on a full channel}
    system_call: {waiter: for a system call, holder: is in a system call}
    runtime: {waiter: for Go's garbage collector or scheduler, holder: waits for Go's runtime}
    http: {waiter: for an HTTP request, holder: waits for an HTTP request}
    result: {waiter: for another goroutine or a timer, holder: waits}
    network: {waiter: for the network, holder: waits for the network}
    running: {holder: is running}
  budgets:
    send_time: [the send latency, s]
    delivery_time: [the delivery latency, s]
    worker_time: [these workers' time, s]
    cpu_time: [the CPU time, s]
    allocated_bytes: [the allocated bytes, bytes]
    allocations: [the allocations, count]
    memory: [the live heap, bytes]
    goroutines: [the goroutines, count]
    failures: [the failures, count]
    work: [all such work, count]
