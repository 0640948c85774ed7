---
pair_purpose: comparison
