"""What the values of trials mean: statistics, and the error rates that they keep."""
