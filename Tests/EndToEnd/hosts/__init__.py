"""What weft needs of a host, its packages, and the scripts that build and test it."""
