"""The README and the manual: their links, commands and examples."""
