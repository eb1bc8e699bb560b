"""weft as a client of registries: logins, TLS, proxies and pushes."""
