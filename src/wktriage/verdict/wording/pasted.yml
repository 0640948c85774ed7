---
# What is said about loose logs, dumps and profiles, and what to do next (pasted.py). Jinja; `line` is the line of code.

# The headline.
pasted_finding: >-
  {% if minor %}No large group is blocked among {{ goroutines | counted('goroutine') }}.{% endif %} {{ text }}
  {% if before %}Just before, it logged "{{ before }}".{% endif %}
pasted_stack: >-
  {% set count, frame, activity = groups[0] %}
  {% if count > 1 %}
  Of {{ goroutines | counted('goroutine') }}, {{ count | show }} are in {{ frame | named }}
  {%- for more, other, _ in groups[1:] if more > 1 %}, and {{ more | show }} in {{ other | named }}{% endfor %}.
  One dump can't tell whether they idle or pile up.
  {% else %}
  There is a stack in {{ frame | named }}{{ ' that waits for a lock' if activity == 'lock' }}, but no message.
  {% endif %}
pasted_long_wait: >-
  {% if goroutines > stack.value %}Of {{ goroutines | counted('goroutine') }}, {{ stack.value | show }}
  {% else %}{{ stack.value | counted('goroutine') }}{% endif %} {{ 'has' if stack.value == 1 else 'have' }} been blocked
  ({{ stack.state | clean(60) }}) in {{ frame | named }} for {{ 'up to' if stack.value > 1 }}
  {{ stack.minutes | counted('minute') }}: a suspected leak, unless that is a loop without work.
pasted_benchmarks: >-
  This is the output of "go test -bench", with {{ results | counted('result') }}, which we don't judge.
  {{ error or '' }}
pasted_table: A table of {{ kind or 'unknown' }} samples has no stacks, so it can't be judged.
pasted_unread: Not all of it could be read, so a problem may have been missed.
pasted_unknown: >-
  {{ unknown | show }} of {{ lines | counted('line') }} were not understood, so a problem may have been missed.
pasted_foreign: No goroutine is in the program's own code, so where it waits is unknown.
pasted_nothing: >-
  {% set where = 'the first %d lines of the log, nor a later entry of such a level' | format(read_until)
  if read_until else 'the log' %}
  {% set absent = [
  'no error or panic in ' ~ where if log else '',
  'no waiting work among ' ~ goroutines | counted('goroutine') if goroutines is not none else '',
  'no large function of the program in the profile' if profile else '',
  ] | listing %}
  {% if absent %}There is {{ absent }}.{% else %}Its stacks are cut off too early to say anything.{% endif %}

# For the errors of the operating system in bundle/readers/log_entries.py.
descriptors: >-
  The process has used up its file descriptors. Compare "ls /proc/PID/fd | wc -l" with "Max open files" in
  /proc/PID/limits. Raise the limit (ulimit -n, LimitNOFILE in systemd, --ulimit nofile in Docker). If their number
  grows while that of the clients does not, they leak.
disk_space: >-
  The disk is full. Check space and inodes of the data and log directories with "df -h" and "df -i". Free some or
  enlarge the volume, then start it again. Don't delete files in the data directory.
port: >-
  The port is in use. Find the process that has it with "ss -ltnp" ("netstat -ano" on Windows). Stop that one, which may
  be an earlier instance, or configure another port.
address: >-
  If it listens, this host or container does not have that address: listen on 0.0.0.0. If it dials, it has run out of
  local ports: count its connections with "ss -s", and reuse them.
permission: >-
  The process lacks a permission. Compare its user with owner and mode of that path ("ls -ld"); in a container, check
  the volume and SELinux. A port below 1024 needs CAP_NET_BIND_SERVICE.
read_only: >-
  The file system is read-only. Check how the volume is mounted, and look in "dmesg" for a disk error after which the
  kernel remounted it.
disk: The disk or its volume fails. Look in "dmesg", and copy the data elsewhere before you start it again.
memory: >-
  It ran out of memory. Compare its limit (container, systemd, ulimit -v) with what it needs. The allocation that failed
  may only be the last one: save /debug/pprof/heap while memory is high, and classify that.
killed: >-
  It was killed from outside, mostly for using too much memory, or for not stopping in time. Look for "out of memory" in
  "journalctl -k", or for OOMKilled in "docker inspect" or "kubectl describe pod".
binary: >-
  The program never started: it was built for another system, or lacks a library. Compare "file BINARY" with
  "uname -sm", and look at "ldd BINARY". Use the build or image for this platform, or build with CGO_ENABLED=0.

# For other errors whose cause is outside the code.
certificate: >-
  A TLS connection or its certificate is refused; with "remote error", by the other side. Check chain, name and expiry
  with "openssl s_client -connect HOST:PORT", and that the client trusts the issuer.
damaged_data: >-
  That points to damaged data, as after a power loss or a full disk. Copy the data directory, and look in "dmesg". Then
  restore it from a backup or a healthy replica.
unreachable: >-
  It can't reach something that it needs. Check that this runs, and that its address is right from where the
  process is: in a container, localhost is the container itself.
peer_unreachable: >-
  It is about the connection to node {{ peer }}. Check that this node runs, that the cluster's configuration has its
  right address, and that the network lets the other nodes reach that port.
survived: That did not stop the start, so it is probably harmless. If something fails, classify the log of that time.
gave_up: The process ended itself with this error. Correct the setting, file or peer that it names, and start it again.
panic: >-
  Read {{ line }} in the version that ran. Write a test that repeats the crash, then fix it, or send this log and
  the version to those who maintain the code.
race: >-
  Read {{ line }} and the other line in the version that ran. Guard both with the same lock, and repeat the run with
  -race.
unguarded: >-
  Two goroutines used one map or connection at once. Guard every use of the one in {{ line }} with one lock; a run with
  -race shows the other use.
closed_channel: >-
  Another goroutine had closed the channel of {{ line }}. Let only its sender close it, and only once; a run with -race
  shows who else does.
find_holder: Find out who holds the lock of {{ line }}, and why for so long.
find_receiver: Find out why the receiver of the channel in {{ line }} is slow or gone.
find_leak: Check what ends the wait in {{ line }}, such as a timeout or a cancelled context.
locks_twice: Check whether the caller still holds the lock there. If so, release it first, or don't take it again.
holder: Read {{ line }}, and find what keeps its memory. A second heap profile, minutes later, shows whether it grows.
consumer: Read {{ line }}, and check whether it is called too often or does too much in one call.
no_message: That is most likely a panic without its first line. Get the lines above it, and classify them with it.
warning: >-
  A warning ends no process. If it exited, get its stderr, and look for a kill in "journalctl -k".
no_stack: Get the lines that follow this message on stderr, such as with "docker logs NAME 2>&1", and classify them.
unknown_error: >-
  We don't know this message. Search the source of the version that ran for it, and check what it names.
  {% if warns %}{% include 'warning' %}{% endif %}
delay: >-
  {% if warns %}{% include 'warning' %}{% endif %}
  Something was too slow. If the message names another service, check that one first. Otherwise profiles can show why.
second_dump: >-
  Check what ends that wait, such as a closed channel or a cancelled context. If a later dump has more goroutines there,
  they leak.
benchstat: >-
  Run the old and the new code with -count=10, and compare them with "benchstat old.txt new.txt"
  (golang.org/x/perf/cmd/benchstat). If one is slower, add -cpuprofile, and classify that profile.
report_v2: A later release may have the fix already.
stderr: >-
  If it crashed or never started, check that this has its stderr, where Go prints panics ("docker logs NAME 2>&1").
  Profiles only help if it runs, and is slow or hangs.
profiles_v2: >-
  On WuKongIM v2, which this seems to be, set "pprofOn: true" in wk.yaml (or WK_PPROFON=true) and restart the node.
  While the problem lasts, save http://NODE:5001/debug/pprof/goroutine?debug=2 twice, a minute apart, and
  /debug/pprof/profile (CPU) and /debug/pprof/heap once. Classify these files together. They need no password, so keep
  that port private.
profiles_other: >-
  While the problem lasts, save /debug/pprof/goroutine?debug=2 twice, a minute apart, and /debug/pprof/profile (CPU) and
  /debug/pprof/heap once. Classify these files together. Without pprof, "kill -QUIT PID" prints the goroutines to
  stderr, but ends the process.
