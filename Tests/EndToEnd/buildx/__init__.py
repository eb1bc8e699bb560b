"""`weft docker serve` with the real buildx."""
