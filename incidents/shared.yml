# What incidents/shared/labels.jsonl does not say: a headline for each, and the healthy run that
# stands for the baseline they were recorded without (same machine, server and day).
baseline: h02
titles:
  h02: Healthy small smoke
  h04: Healthy mixed traffic at a high rate
  c01: Simulator throttled, and yet healthy
  p01: One node paused
  d01: Asymmetric partition of one node
  c02: Simulator limited to one message at a time
  b01: Only one of three nodes started
  q03: One node frozen again and again
  r01: Simulator restarted inside the window
  g01: Garbage collector that never rests
  g02: More threads than the CPU quota carries
