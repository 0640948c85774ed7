---
# The stand-in simulator began with the nodes: the recording's clock is one for all.
[]
