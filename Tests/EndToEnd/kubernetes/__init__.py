"""The Helm chart, with a real API server."""
