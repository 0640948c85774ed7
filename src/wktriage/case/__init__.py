"""Data types and storage for cases. A case records one question, its trials and its answer."""
