"""A case: one question with its trials and its answer, as types and on disk."""
