// The keys of a client's config file, `mesh.yaml`.

extension KeyTable {
    package static let client = KeyTable(keys: [
        DocumentedKey("certificate", "ci.pem", "The certificate, from `weft ca issue client`."),
        DocumentedKey("key", "ci.key", "Its private key; mode 0600."),
        DocumentedKey("authority", "authority.pem", "The mesh's authority: who is believed."),
        DocumentedKey("join", "[10.0.0.1:5090, 10.0.0.2:5090]", "Nodes to ask; the first that answers is taken."),
        DocumentedKey("class", "default", "Class of the builds; one of the certificate's."),
        DocumentedKey("work", "", "Whether this host builds stages itself."),
        DocumentedKey(
            "work.here", "auto", "auto: while no node takes work; always: as one more node; never."),
        DocumentedKey("work.slots", "4", "Stages that run here at once. Absent: as many as cores."),
        DocumentedKey(
            "work.verify", "false", "Make each stage on two nodes and compare the files, as `--verify` does."),
        DocumentedKey(
            "locks", "",
            "Where all who publish to a repo hold their locks, when `--synchronization` says nothing. The first that fits."
        ),
        DocumentedKey(
            "locks[].repos", "['registry.example.com/shop/**']",
            "Repos: shop/** in any registry, or with the registry before."),
        DocumentedKey(
            "locks[].at", "mesh",
            "As `--synchronization` has it: mesh (`locks` of the voters' configs), http://HOST:PORT, kubernetes://…, or :local."
        ),
    ])
}
