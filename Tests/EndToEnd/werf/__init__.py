"""What werf's users write: configs, flags, git repositories and commands."""
