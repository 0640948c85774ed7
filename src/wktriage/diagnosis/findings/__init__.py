"""What all detectors share: the evidence that they read, their result, and its ranking."""
