"""Meshes: setting up, scheduling, operating and monitoring nodes."""
