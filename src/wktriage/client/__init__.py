"""The verifying client, which exchanges messages with a cluster and records what it sees."""
