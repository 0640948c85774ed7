"""What the harness itself costs in time and memory."""
