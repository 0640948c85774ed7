"""Plain text about a verdict: what the terminal shows, and the summary and the page quote."""
