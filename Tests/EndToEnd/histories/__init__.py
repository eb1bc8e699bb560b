"""The history test: whatever came before, an image equals a clean build."""
