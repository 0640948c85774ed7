"""The fault lab, which injects faults into your own cluster during a triage run.

Each fault is defined by one file in ``tools/faults/``. The lab injects, verifies and removes the
fault while a normal run collects evidence. The run's label records the measured effect of the fault
instead of the intended one.
"""
