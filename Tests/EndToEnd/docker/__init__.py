"""`weft docker build`."""
