#!/bin/sh
# Runs a command. Once it has its hosts, another controller asks for the same ones; in the window
# of its run it gets a Ctrl-C.
log=$(mktemp)
# Ansible's default callback would otherwise hold back the lines that this script waits for.
PYTHONUNBUFFERED=1 setsid "$@" > "$log" 2>&1 &
pid=$!
reach() { until grep -q "$1" "$log" || ! kill -0 "$pid"; do sleep 0.2; done; }
reach 'Check the host'
TMPDIR=$(mktemp -d) unshare --uts sh -c 'hostname elsewhere; exec "$@"' sh "$@"
reach '^ *window  '
kill -INT "$pid" && echo 'interrupted in its window'
wait "$pid"
cat "$log"
rm "$log"
