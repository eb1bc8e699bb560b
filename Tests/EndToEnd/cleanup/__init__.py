"""Commands that delete from a repo."""
