"""Builds for other platforms, native and emulated."""
