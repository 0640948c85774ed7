"""Go's own evidence: pprof profiles and goroutine dumps, read as weighted stacks."""
