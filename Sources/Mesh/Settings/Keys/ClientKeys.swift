// The keys of a client's config file, `mesh.yaml`.

extension KeyTable {
    package static let client = KeyTable(keys: [
        DocumentedKey("certificate", "ci.pem", "Client certificate, from `weft ca issue client`."),
        DocumentedKey("key", "ci.key", "Its private key; mode 0600."),
        DocumentedKey("authority", "authority.pem", "CA certificate of the mesh."),
        DocumentedKey(
            "join", "[10.0.0.1:5090, 10.0.0.2:5090]",
            "Nodes, or load balancers in front of them; one that responds is enough."),
        DocumentedKey("class", "default", "Build class; must be listed in the certificate."),
        DocumentedKey("record", "true", "Keep a record and the log of each build on two nodes."),
        DocumentedKey("work", "", "Whether this host builds stages itself."),
        DocumentedKey(
            "work.here", "auto", "auto: only for work that no node accepts; always: as an additional node; never."),
        DocumentedKey(
            "work.wait", "5m",
            "How long stages wait for a worker to join. Default: 5m if a node has `slots: 0`, else 0s."),
        DocumentedKey("work.slots", "4", "Maximum concurrent stages on this host. Default: the number of cores."),
        DocumentedKey(
            "work.verify", "false", "Build each stage on two nodes and compare the files, like `--verify`."),
        DocumentedKey("work.emulate", "true", "Allow emulation of this client's steps, on nodes and on this host."),
        DocumentedKey(
            "work.cachePaths", "[/var/cache/ci]",
            "Stapel `fromPath` mounts at or below these paths are only caches, like `build_dir`."),
        DocumentedKey("uploads", "", "How layers get from nodes to a registry."),
        DocumentedKey(
            "uploads.shareTokens", "[registry.example.com]",
            "Registries for which a node may get a short-lived token for the repo, to upload layers itself. Such a "
                + "token can also write tags. Default: none."),
        DocumentedKey(
            "locks", "",
            "Lock backend shared by all publishers of a repo, unless `--synchronization` is set. First match wins."
        ),
        DocumentedKey(
            "locks[].repos", "['registry.example.com/shop/**']",
            "Repo patterns: shop/** in any registry, or prefixed with a registry."),
        DocumentedKey(
            "locks[].at", "mesh",
            "As for `--synchronization`: mesh (the voters' `locks`), http://HOST:PORT, kubernetes://…, or :local."
        ),
    ])
}
