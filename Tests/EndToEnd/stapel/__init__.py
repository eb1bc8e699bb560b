"""Stapel images."""
