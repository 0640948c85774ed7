---
# The headline and the next step for standalone logs, dumps and profiles (standalone.py). The texts are Jinja templates.
# In a next step, `line` is the function and the line of the first finding.

# Headlines.
standalone_finding: >-
  {% if minor %}The dump has {{ goroutines | counted('goroutine') }}, and no large group of them is blocked.{% endif %}
  {{ text }} {% if before %}Just before the crash, the process logged "{{ before }}".{% endif %}
standalone_longer_wait: Others waited for {{ seconds | show('s') }} in {{ frame | named }}, but they may only be idle.
standalone_message: >-
  {% set words = message.entry.words | clean(2000) %}
  {% set level = message.entry.level | lower | replace('guessed', '') | replace('warn', 'warning') %}
  {% set fields = message.shared.values() | reject('in', words) | list %}
  {% set day = message.first.rpartition(' ')[0] ~ ' ' %}
  {# Go wraps errors from the left, so a long message keeps its end. #}
  "{{ words if words | length <= 200 else words[:80] ~ ' … ' ~ words[-115:] }}"
  ({{ level ~ ', ' if level }}{{ message.count | counted('similar line') if message.count > 1 else 'once' }}
  {%- if message.first %}, {{ message.first.removeprefix(known_day) | clean }}{% endif %}
  {%- if message.last != message.first %} to {{ message.last.removeprefix(day) | clean }}{% endif %}
  {%- if detailed %}
  {%- set site = message.entry.site.decode(errors='replace').rpartition('/')[2] %}
  {%- if site %}, {{ site | clean(60) }}{% endif %}
  {%- for field in fields[:4] %}, {{ field | clean }}{% endfor %}
  {%- for field in message.only_first[:2] if field not in words %}, first with {{ field | clean }}{% endfor %}
  {%- endif %})
standalone_messages: >-
  The log has {% if no_error_level %}no lines at error level. It has{% endif %}
  {% if total > quotes | length %}{{ total | show }} distinct messages, including:
  {% else %}{{ 'these messages' if quotes[1:] else 'this message' }}:{% endif %}
  {{ quotes | join('; ') }}.
  {% if read_until %}After line {{ read_until }}, errors with no log level may have been missed.{% endif %}
standalone_stack: >-
  {% set count, frame, activity = groups[0] %}
  {% if count > 1 %}
  Of {{ goroutines | counted('goroutine') }}, {{ count | show }} are in {{ frame | named }}
  {%- for more, other, _ in groups[1:] if more > 1 %}, and {{ more | show }} are in {{ other | named }}{% endfor %}.
  A single dump does not show whether these goroutines are idle or accumulating.
  {% else %}
  The input has a stack trace in {{ frame | named }}{{ ' that waits for a lock' if activity == 'lock' }}, but no
  message that explains it.
  {% endif %}
standalone_long_wait: >-
  {% if goroutines > stack.value %}Of {{ goroutines | counted('goroutine') }}, {{ stack.value | show }}
  {% else %}{{ stack.value | counted('goroutine') }}{% endif %} {{ 'has' if stack.value == 1 else 'have' }} been blocked
  ({{ stack.state | clean(60) }}) in {{ frame | named }} for {{ 'up to' if stack.value > 1 }}
  {{ stack.minutes | counted('minute') }}. This may be a goroutine leak, unless the function is an idle loop.
standalone_benchmarks: >-
  The input is the output of "go test -bench", with {{ results | counted('result') }}. wktriage does not analyze
  benchmark results. {{ error or '' }}
standalone_table: >-
  The input is a pprof table of {{ kind or 'unknown' }} samples, which cannot be analyzed without their stacks.
standalone_no_delays: The mutex or block profile is valid, but it has no samples.
standalone_unread: Part of the input could not be read, so a problem may have been missed.
standalone_unknown: >-
  {{ unknown | show }} of {{ lines | counted('line') }} were not understood, so a problem may have been missed.
standalone_no_own_code: No goroutine is in the program's own code, so the dump does not show where the program waits.
standalone_nothing: >-
  {% if goroutines is not none %}No blocked work was found among {{ goroutines | counted('goroutine') }}.{% endif %}
  {% if profile %}No function of the program has a large share of the profile.{% endif %}
  {% if goroutines is none and not profile and not log %}The stack traces are too incomplete to be analyzed.{% endif %}

# Next steps for the operating system errors in bundle/readers/log_entries.py.
descriptors: >-
  The process has run out of file descriptors. Compare "ls /proc/PID/fd | wc -l" with "Max open files" in
  /proc/PID/limits, and raise the limit (ulimit -n, LimitNOFILE in systemd, --ulimit nofile in Docker). If the count
  grows without more clients, the process leaks descriptors.
threads: >-
  The process could not create a thread. Check its limits (ulimit -u, TasksMax in systemd, --pids-limit in Docker), and
  look for many goroutines in system calls. "Operation not permitted" usually comes from the seccomp profile of an old
  container runtime.
disk_space: >-
  The disk is full. Check the data and log directories with "df -h" and "df -i". Free some space or enlarge the volume,
  then restart the process. Do not delete files in the data directory.
port: >-
  The port is already in use, possibly by an earlier instance. Find its owner with "ss -ltnp" ("netstat -ano" on
  Windows). Stop that process, or configure another port.
address: >-
  A "listen" error means that the host or container lacks that address, so listen on 0.0.0.0. A "dial" error means that
  no local ports are left. Count the connections with "ss -s", and reuse them.
permission: >-
  The process lacks a permission. Compare its user with the owner and mode of the path ("ls -ld"). In a container, also
  check the volume and SELinux. A port below 1024 requires CAP_NET_BIND_SERVICE.
read_only: >-
  The file system is read-only. Check how the volume is mounted, and look in "dmesg" for a disk error that made the
  kernel remount it.
disk: The disk or volume is failing. Check "dmesg", and copy the data to another disk before you restart the process.
memory: >-
  The process ran out of memory. Compare its limit (container, systemd, ulimit -v) with its usage. To find out what uses
  the memory, save /debug/pprof/heap while memory usage is high, and classify that profile.
killed: >-
  The process was killed, which usually means that it used too much memory or did not stop in time. Look for "out of
  memory" in "journalctl -k", or for OOMKilled in "docker inspect" or "kubectl describe pod".
binary: >-
  The program did not start, because it was built for another platform or a library is missing. Compare "file BINARY"
  with "uname -sm", and check "ldd BINARY". Use a build for this platform, or build with CGO_ENABLED=0.

# Next steps for other known errors whose cause is outside the code.
certificate: >-
  A TLS handshake or certificate was rejected ("remote error" means by the peer). Check the chain, name and expiry date
  with "openssl s_client -connect HOST:PORT", and check that the client trusts the issuer.
damaged_data: >-
  This error indicates damaged data, which can follow a power loss or a full disk. Copy the data directory, and check
  "dmesg". Then restore the data from a backup or a healthy replica.
unreachable: >-
  The process cannot reach another service. Check that the service is running, and that its address is valid where the
  process runs. In a container, localhost is the container itself.
peer_unreachable: >-
  The first message concerns the connection to node {{ peer }}. Check that this node is running, that its address in the
  cluster configuration is correct, and that the network lets other nodes reach it.
gave_up: The process exited with a fatal error. Correct the setting, file or peer that the error names, and restart it.

# Next steps for crashes.
panic: >-
  Read {{ line }} in the version that crashed. Reproduce the crash in a test, then fix the code. Or send this log
  and the version to the maintainers.
race: >-
  Read {{ line }} and the other access in the race report. Guard both with the same lock, and repeat the run with -race.
unguarded: >-
  Two goroutines used the map or connection in {{ line }} at the same time. Guard every access with the same lock. A run
  with -race shows the other access.
closed_channel: >-
  The channel in {{ line }} was already closed. Only the sender should close a channel, and only once. A run with -race
  shows which goroutine closed it.
no_message: >-
  This stack trace is probably a panic whose first line is missing. Classify it again together with the lines above it.
no_stack: >-
  Collect the complete stderr around this message, for example with "docker logs NAME 2>&1", and classify that output.
report_v2: A later release may already contain a fix.

# Next steps for goroutine dumps and profiles.
find_holder: Find out which goroutine holds the lock in {{ line }}, and why it holds the lock for so long.
find_receiver: Find out why the receiver of the channel in {{ line }} is slow or has exited.
find_leak: Check what ends the wait in {{ line }}, such as a timeout or a cancelled context.
locks_twice: Check whether the caller still holds the lock. If it does, release the lock first, or do not lock it again.
shorten_lock: Read {{ line }}, and move slow work out of its critical section, or split the lock.
check_wait: Read {{ line }}, and check whether requests wait there. Ignore idle workers.
enable_delays: >-
  Go records these profiles only after the program calls runtime.SetMutexProfileFraction or runtime.SetBlockProfileRate.
  Enable them, repeat the load, and save the profile again.
holder: >-
  Read {{ line }}, and find out what retains the memory that it allocates. A second heap profile, taken a few minutes
  later, shows whether that memory grows.
consumer: Read {{ line }}, and check whether the function is called too often or does too much work in each call.
second_dump: >-
  Check what ends this wait, such as a closed channel or a cancelled context. If a later dump has more goroutines at the
  same line, they are leaking.
benchstat: >-
  Run the old and the new code with -count=10, and compare the results with "benchstat old.txt new.txt"
  (golang.org/x/perf/cmd/benchstat). If a benchmark is slower, add -cpuprofile, and classify that profile.

# Next steps for logs that show no known cause.
stderr: If the process exited, check its stderr for a panic and "journalctl -k" for a kill.
unknown_error: >-
  The log shows no cause that wktriage knows. Search the source code for the messages from the time of the problem.
delay: First check any other service that the error names.
profiles_v2: >-
  If WuKongIM v2 is slow or hangs, set "pprofOn: true" in wk.yaml and restart it. Save
  http://NODE:5001/debug/pprof/goroutine?debug=2 twice, a minute apart, and the CPU and heap profiles once. Classify
  them together. Keep the port private, because it has no authentication.
profiles_other: >-
  While the program is slow or hangs, save /debug/pprof/goroutine?debug=2 twice, a minute apart, and
  /debug/pprof/profile and /debug/pprof/heap once. Classify these files together. Without pprof, "kill -QUIT PID" prints
  the goroutines and ends the process.
