"""Real package managers and compilers with cache mounts: their images are right, and cost no more work than with BuildKit."""
