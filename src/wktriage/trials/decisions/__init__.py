"""Statistical tests that evaluate trials with bounded error rates."""
