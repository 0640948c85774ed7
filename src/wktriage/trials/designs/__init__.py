"""Series of trials that several searches use: two commits, a hypothesis, a line of code."""
