"""When a step is a cache hit: keys, cache mounts, scopes, the remote cache, and damaged stores."""
