---
# Hard stops, fix eligibility and the next experiment (Jinja; diagnosis/advice/ has the facts).

# Hard stops, by their names.
baseline_failed: Do not start a high-rate run until the smoke-default scenario passes on this cluster.
classify_before_optimisation: Messages failed. Fix the failures before you optimize performance.
evidence_class: >-
  This run started with old data. Do not compare it with a run that started empty.
  {% if no_clean_run %}There is no clean run yet: {{ no_clean_run }}.{% endif %}
client_is_the_limit: The bottleneck was outside the servers, so this run did not measure their limits.
isolate_before_mixed: Person and group traffic ran together. Run the isolated scenarios first.

# The five conditions for changing code.
failing_part: >-
  {% if named %}The failing part is known:
  {{ code.file if code and component == 'none' else component.replace('_', ' ') }}
  {%- if nodes %} on {{ nodes | listing }}{% endif %}.
  {% elif servers %}The failing part of the server is not confirmed (confidence: {{ confidence | confidence }}).
  {% elif category == 'healthy' %}The run met its criteria.
  {% elif category == 'insufficient_evidence' %}There is not enough evidence to say whether the server has a defect.
  {% else %}Remove the reported cause first. Until then, a run cannot show a defect in the server.{% endif %}
no_experiments: No experiment has ruled out load and settings yet.
no_regression_test: No regression test has reproduced the problem yet.
no_semantics: There is no fix to check yet.
no_verification: No run of the target scenario, smoke-default and sampled-correctness is planned.

crash: >-
  {% if by_environment %}The crash message names a cause outside the code. Remove that cause first.
  {% else %}This crash is a defect in the code. Write a test that reproduces the crash before you fix it.{% endif %}

# A dead machine or network is no defect in the code, but the cluster's reaction may be.
regression_test: >-
  {% if code %}a test of {{ code.function.rpartition('/')[2] or 'the path to %s:%d' | format(code.file, code.line) }}
  that {{ code_tests.get(code.kind, 'runs many calls at once and asserts a bound on their time') }}
  {% elif not servers %}none: this category gives no reason to change server code
  {% else %}{{ component_tests.get(component, 'a focused test of the failing path') }}
  {%- if component in ('node_process', 'transport', 'host') -%}
  ; only if the cluster reacts wrongly once the fault itself is ruled out{% endif %}
  {% if not nodes %}(a single node is a one-node cluster on the same path){% endif %}
  {% endif %}

# The experiment that runs the parts of mixed traffic one after the other.
isolate_variable: traffic mix
isolate_from: "{{ run.count('person_channels') }} person and {{ run.count('group_channels') }} group channels together"
isolate_to: >-
  {% if run.isolates %}{{ run.isolates | join(' first, then ') }}
  {% else %}person and group channels separately{% endif %}
isolate_expected_result: >-
  If one isolated scenario fails in the same way, that kind of traffic is the cause. If both are healthy, their combined
  load is too high, or they interfere with each other.
isolate_stop_condition: Stop at the first isolated scenario that fails. Classify that run.

words:
  component_tests:
    gateway: a gateway test that fills the send queue and asserts bounded dispatch wait
    channel_append: a channel runtime test that appends under this load and asserts no timeout
    storage_commit: a commit coordinator test that asserts request latency with a slow device
    replication: a replication test that delays one follower and asserts that commits go on
    slot_raft: a slot test that forces an election and asserts that sends find the new leader
    controller: a controller test that saturates the step queue and asserts bounded wait
    delivery: a delivery test with recipients on two nodes that asserts every push and receive
    presence: a presence test that drops a session and asserts that its routes expire
    connections: a gateway test that resets connections and asserts session repair
    transport: a transport test that drops packets to one peer and asserts bounded retries
    node_process: a cluster test that stops one node of three and asserts that sends recover
  code_tests:
    cpu: benchmarks it and asserts a bound on its time and allocations per call
    stuck: runs many calls at once and asserts that each returns before a deadline
    heap_leak: calls it many times and asserts that the live heap does not grow
    goroutine_leak: asserts that no goroutine is left when its work is done
    error: sends such a message across nodes and asserts that no error comes back
    panic: repeats the input and asserts that it does not panic
