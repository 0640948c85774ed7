"""What people read about a case: its screen, its pages, and the comment for a pull request."""
