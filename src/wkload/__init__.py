"""Leads ``wkbench run`` on the first load host, and answers ``/status`` as ``dev-sim`` does.

It runs the warm-up, any steps of a capacity search, the measured run, and the same load once more
for the profiles. A worker tells its latencies only after its run, and profiles disturb them.
``/result`` becomes load.json.

Each worker has a coordinator, users and channels of its own. Under one coordinator, workers log in
as the same users as soon as a scenario has two profiles, and throw each other out.

It is copied to the host as one zipapp, and uses only the standard library of Python 3.8 or newer.
"""
