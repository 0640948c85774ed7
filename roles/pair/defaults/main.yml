---
pair_purpose: comparison
pair_judge: true
