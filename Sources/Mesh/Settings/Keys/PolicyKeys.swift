// The keys of a policy, which a node's config has too.

enum PolicyKeys {
    static let table = KeyTable(keys: classes + login)

    static let classes = [
        DocumentedKey(
            "classes", "", "Build classes and their permissions. Default: `default`, which may publish anywhere."),
        DocumentedKey("classes[].name", "default", "Class name, as in client certificates."),
        DocumentedKey(
            "classes[].network", "nat", "Stage network: nat (outbound, no access to this host), host (all), none."),
        DocumentedKey(
            "classes[].users", "own",
            "User namespace of stages: own (root is unprivileged on the host; the node does not start without it), "
                + "auto (own, or else host with a warning), host (root is the node's root). A rootless node always uses own."
        ),
        DocumentedKey(
            "classes[].publish", "['**']",
            "Repos its builds may publish to: shop/** in any registry, or registry.example.com/shop/**. `{repository}` is the path "
                + "of a job's repository. Default: none."
        ),
        DocumentedKey(
            "classes[].memory", "4GiB",
            "Memory limit per stage, reserved while it runs. Default: the rest of `capacity.memory`."),
        DocumentedKey("classes[].processes", "4096", "Process limit per stage."),
        DocumentedKey("classes[].time", "1h", "Timeout per stage."),
        DocumentedKey("classes[].shellTime", "30m", "Timeout of a shell from `--introspect-…`; 0s forbids shells."),
        DocumentedKey(
            "classes[].reuse", "[]", "Classes whose stages its builds may reuse, besides its own."),
        DocumentedKey(
            "classes[].reuseSecrets", "false",
            "Its reviews may reuse steps and cache mounts of their repository's protected refs that a secret has touched."
        ),
        DocumentedKey(
            "classes[].registries", "[registry.example.com]",
            "Registries that nodes may pull its bases from, although `network` blocks them. Default: none; with nat, a node "
                + "that listens on loopback may use those on loopback."),
    ]

    static let login = [
        DocumentedKey("login", "", "With `tls.authorityKey`: CI jobs log in here with OIDC tokens. Default: none may."),
        DocumentedKey("login.issuers", "", "The issuers whose tokens are accepted."),
        DocumentedKey("login.issuers[].kind", "gitlab", "One of github, gitlab, kubernetes."),
        DocumentedKey(
            "login.issuers[].url", "https://gitlab.example.com",
            "The tokens' `iss`. Default: that of github.com, or of the cluster that this node runs in."),
        DocumentedKey(
            "login.issuers[].keysURL", "https://gitlab.example.com/oauth/discovery/keys",
            "Its key set. Default: by OIDC discovery."),
        DocumentedKey(
            "login.issuers[].authority", "tls/issuer.pem", "CA of its HTTPS server. Default: the host's CAs."),
        DocumentedKey(
            "login.issuers[].tokenFile", "issuer-token",
            "A bearer token for reading its keys; sent only to the host of `keysURL`, or else of `url`. Default: none."),
        DocumentedKey("login.issuers[].anyOwner", "false", "Allow rules that name no owner, repository or namespace."),
        DocumentedKey(
            "login.issuers[].uncheckedClaims", "[]",
            "Claims that rules may use with any value, though weft does not know that such tokens exist."),
        DocumentedKey("login.issuers[].rules", "", "The first rule that matches a token applies."),
        DocumentedKey(
            "login.issuers[].rules[].claims", "{project_id: 42, ref_protected: true}",
            "All must match. A list allows several values, and `*` is any text."),
        DocumentedKey("login.issuers[].rules[].class", "default", "The class that the job gets."),
        DocumentedKey("login.issuers[].rules[].name", "gitlab", "First part of the job's name. Default: `kind`."),
        DocumentedKey(
            "login.issuers[].rules[].lifetime", "2h",
            "Of the certificate, up to 24h. Default: 2h on GitHub, otherwise that of the token, up to 6h."),
        DocumentedKey(
            "login.issuers[].rules[].scope", "auto",
            "The job's part of the cache: protected (its repository's), review (its ref's), none (as a client "
                + "without a login), auto (protected for GitLab's protected refs and for service accounts, otherwise review)."
        ),
        DocumentedKey("login.builders", "", "The servers that `weft mesh login --buildx` uses. Default: none."),
        DocumentedKey(
            "login.builders[].class", "default", "The class whose jobs use it. Default: all that have no other server."),
        DocumentedKey("login.builders[].address", "builder.example.com:7411", "Where jobs reach it."),
        DocumentedKey(
            "login.builders[].authority", "tls/builder-ca.pem",
            "CA of its certificate. Default: the mesh's, and those of the job's host."),
    ]
}
