"""Plain text about a verdict, shared by the terminal, summary.md and the HTML report."""
