"""What follows from a diagnosis: the next experiment, hard stops, and fix eligibility."""
