"""Reads and analyzes Go's pprof profiles, goroutine dumps and execution traces."""
