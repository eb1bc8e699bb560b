// The keys of a node's config file.

extension KeyTable {
    package static let node = KeyTable(keys: host + PolicyKeys.classes + services + PolicyKeys.login + operation)

    private static let host = [
        DocumentedKey("name", "a", "Name of this node, as in its certificate."),
        DocumentedKey(
            "zone", "default",
            "Location of the node: a rack, room or site. Peers in the same zone are tried first for layers."),
        DocumentedKey(
            "store", "/var/lib/weft",
            "Directory for layers and caches. Local builds may share it; another node may not."),

        DocumentedKey("tls", "", "The node's certificate, from `weft ca issue node`. Reloaded when a file changes."),
        DocumentedKey("tls.certificate", "tls/a.pem", "The certificate, followed by the CA certificate."),
        DocumentedKey("tls.key", "tls/a.key", "Its private key; mode 0600."),
        DocumentedKey("tls.authority", "tls/authority.pem", "CA certificate of the mesh."),
        DocumentedKey("tls.denied", "tls/denied", "List of revoked certificates. Default: none."),
        DocumentedKey(
            "tls.authorityKey", "tls/authority.key",
            "The CA's private key. With it, this node renews other nodes' certificates; give it to one or two nodes."),
        DocumentedKey(
            "tls.renews", "['client:ci']",
            "With `authorityKey`: clients whose certificates are also renewed, as client:NAME or class:NAME. "
                + "Default: none, so that a stolen certificate expires soon."),
        DocumentedKey(
            "tls.enrollment", "tls/ca",
            "With `authorityKey`: the CA directory of `weft mesh init`. This node accepts its join tokens, renews "
                + "the clients that joined, and adds voters. Default: none."),

        DocumentedKey("peers", "", "Connections to other nodes and clients: HTTP/2 with mutual TLS."),
        DocumentedKey("peers.listen", "10.0.0.1:5090", "Address to listen on."),
        DocumentedKey(
            "peers.advertise", "10.0.0.1:5090",
            "Address that peers connect to. Default: `listen`, or the node's name if that is 0.0.0.0 or [::]. With it, a node does not follow its host's address."
        ),
        DocumentedKey(
            "peers.join", "[10.0.0.2:5090, 10.0.0.3:5090]",
            "Seed nodes; the rest are discovered from the first that responds. Empty: this node starts a new mesh."),

        DocumentedKey("registry", "", "The node's built-in registry: for docker, podman, skopeo, and as a mirror."),
        DocumentedKey(
            "registry.listen", "127.0.0.1:5080", "Address to listen on; uses TLS except on 127.0.0.1."),
        DocumentedKey(
            "registry.advertise", "a.example.com:5080", "Address in responses to clients. Default: `listen`."),
        DocumentedKey(
            "registry.names", "[registry.example.com]",
            "Other names that clients use for this registry, as in containerd's `hosts.toml` or a reverse proxy. "
                + "Requests that name another registry are served only for `upstreams`."),
        DocumentedKey("registry.tls", "", "A certificate that docker trusts. Default: the node's certificate."),
        DocumentedKey("registry.tls.certificate", "tls/registry.pem", "The certificate, followed by its chain."),
        DocumentedKey("registry.tls.key", "tls/registry.key", "Its private key; mode 0600."),
        DocumentedKey("registry.auth", "", "Authentication. Mesh certificates are always accepted."),
        DocumentedKey(
            "registry.auth.anonymousPull", "false",
            "Whether `anyone` includes callers without a login, as a mirror for dockerd needs."),
        DocumentedKey(
            "registry.auth.users", "users", "File of user tokens, written by `weft ca token`. Default: none."),
        DocumentedKey("registry.push", "", "Push permissions. Default: all pushes are denied."),
        DocumentedKey("registry.push[].repos", "['shop/**']", "Repo patterns: `*` is one level, `**` any depth."),
        DocumentedKey(
            "registry.push[].who", "['class:ci', 'user:ann']",
            "Any of user:NAME, client:NAME, node:NAME, class:NAME."),
        DocumentedKey("registry.pull", "", "Pull permissions. Default: every admitted client may pull every repo."),
        DocumentedKey("registry.pull[].repos", "['**']", "Repo patterns, as for push."),
        DocumentedKey("registry.pull[].who", "[anyone]", "As for push, or `anyone`: every admitted client."),
        DocumentedKey(
            "registry.localImages", "['user:ann']",
            "Who also gets the images that were built in this store without `--repo`, as for pull. Default: only the "
                + "holder of the store's `registry-token`."),
        DocumentedKey(
            "registry.caches", "['cache/**']",
            "Cache repos, for `--cache-repo` and BuildKit: their least recently used images are evicted when disk "
                + "space is low. Other repos keep all tagged images."),
        DocumentedKey("registry.upstreams", "", "Registries for which this node is a pull-through cache."),
        DocumentedKey("registry.upstreams[].name", "docker.io", "Registry name that clients use."),
        DocumentedKey("registry.upstreams[].url", "https://registry-1.docker.io", "Its URL; may include a path."),
        DocumentedKey("registry.upstreams[].allow", "['library/**']", "Patterns of repos that may be fetched."),

        DocumentedKey("capacity", "", "Limits on the resources that builds use on this host."),
        DocumentedKey(
            "capacity.slots", "4",
            "Maximum concurrent stages; 0 runs none. Default: the number of cores, or the cgroup's CPU quota."
        ),
        DocumentedKey("capacity.transfers", "16", "Maximum concurrent layer downloads from other nodes."),
        DocumentedKey(
            "capacity.memory", "12GiB",
            "Total memory for all stages. Default: 80% of the host's, or of the cgroup's limit."),
        DocumentedKey("capacity.disk", "200GiB", "Store size limit; least used data is evicted. Default: unlimited."),
        DocumentedKey(
            "capacity.reserve", "5GiB",
            "Disk space to keep free on the store's file system. Below it stages wait for eviction; below half of "
                + "it, running stages are stopped if eviction does not free enough. Default: 10%, at most 5GiB."),
        DocumentedKey(
            "capacity.users", "1879048192",
            "First of the 65536 host IDs that the users of stages are mapped to (`users: own`); higher IDs are "
                + "mapped from 2147549184. These IDs must not be used for anything else."),

        DocumentedKey("platforms", "", "The platforms that this node announces and accepts steps for."),
        DocumentedKey(
            "platforms.emulate", "true", "Accept steps for other platforms, where `qemu-user-static` is installed."),
        DocumentedKey(
            "platforms.native", "linux/amd64",
            "Announce this as the node's own platform, and all others as emulated. The host must run or emulate it. "
                + "Default: the host's."),

        DocumentedKey(
            "policy", "auto",
            "The mesh's policy, from `weft mesh policy apply`: auto (it replaces `classes` and `login` of this file), "
                + "required (the node also takes no work without one), ignored (this file applies)."),
    ]

    private static let services = [
        DocumentedKey(
            "administrators", "['client:ci']",
            "Identities that may drain this node, see and cancel all builds, initialize the ledger and change its "
                + "voters: client:NAME, node:NAME, class:NAME. Default: none, but any peer may initialize the ledger."
        ),

        DocumentedKey(
            "uploads", "",
            "Registries that this node uploads layers to for clients. First match wins. Default: none; layers pass "
                + "through a client."),
        DocumentedKey("uploads[].registry", "registry.example.com", "HOST[:PORT], as in the clients' `--repo`."),
        DocumentedKey("uploads[].classes", "[default]", "Classes that the entry is for. Default: all."),
        DocumentedKey(
            "uploads[].dockerConfig", "/etc/weft/docker",
            "Directory of a config.json with the node's credentials; requires `classes`. Default: the node asks the "
                + "client for a token."),
        DocumentedKey("uploads[].plainHTTP", "false", "Allow plain HTTP if the registry does not speak TLS."),

        DocumentedKey("cache", "", "A remote cache that keeps steps when nodes are gone. Default: none."),
        DocumentedKey("cache.repo", "registry.example.com/weft-cache", "Its repository; the same on all nodes."),
        DocumentedKey(
            "cache.dockerConfig", "/etc/weft/docker", "Directory of a config.json with credentials. Default: ~/.docker."
        ),
        DocumentedKey("cache.plainHTTP", "false", "Allow plain HTTP if the registry does not speak TLS."),
        DocumentedKey("cache.mounts", "true", "Whether cache mounts go there, too."),

        DocumentedKey(
            "ledger", "",
            "The record of published stages. Set the same `voters` on all nodes. Default: no ledger."),
        DocumentedKey(
            "ledger.voters", "[a, b, c]",
            "The 1, 3, 5 or 7 initial voters (etcd members); change them later with `weft mesh voter`."),
        DocumentedKey(
            "ledger.bootstrap", "true",
            "false: this node is or may become a voter, listed in `voters` or not, and never starts a new etcd "
                + "cluster. `weft mesh init` and `weft mesh join` set it."),
        DocumentedKey(
            "ledger.listen", "10.0.0.1:5095",
            "Voters only: etcd's peer address; same port on all voters. Default: the host of `peers.listen`, 5095."
        ),
        DocumentedKey(
            "ledger.client", "127.0.0.1:5096", "Voters only: etcd's client address; loopback only."
        ),
        DocumentedKey(
            "ledger.data", "/var/lib/weft/ledger", "Voters only: etcd's data directory. Default: `ledger` in the store."
        ),
        DocumentedKey(
            "ledger.certificate", "ledger.pem", "Certificate issued by the ledger's CA, from `weft ca init`."),
        DocumentedKey("ledger.key", "ledger.key", "Its private key; mode 0600."),
        DocumentedKey("ledger.authority", "ledger-authority.pem", "CA certificate of the ledger, not the mesh's."),
        DocumentedKey("ledger.quota", "4GiB", "Voters only: etcd's database quota; writes fail once it is reached."),
        DocumentedKey(
            "ledger.etcd", "",
            "Instead of `voters`: an external etcd that this node uses for the mesh, e.g. [https://10.0.0.9:2379]."
        ),
        DocumentedKey("ledger.prefix", "", "With `etcd`: prefix of all keys. Default: weft/."),
        DocumentedKey(
            "ledger.repos", "",
            "Aliases of registries and repos that have several names; must be the same on all nodes. Each node's "
                + "built-in registry is distinct: never list one as an alias of another. Default: none."),
        DocumentedKey(
            "ledger.repos[].name", "registry.example.com",
            "Canonical name of a registry, or of one repo, as in `registry.example.com/shop`."),
        DocumentedKey("ledger.repos[].aliases", "['10.0.0.9:5000', registry.corp]", "Its other names."),

        DocumentedKey(
            "locks", "",
            "Voters only: locks for werf, shared by all voters: `werf build --synchronization http://NODE:55581`."
        ),
        DocumentedKey(
            "locks.listen", "10.0.0.1:55581",
            "Address to listen on: plain HTTP, no authentication. Default: disabled."),
    ]

    private static let operation = [
        DocumentedKey("metrics", "", "Prometheus metrics at /metrics, and a health check at /health."),
        DocumentedKey("metrics.listen", "127.0.0.1:5070", "Address to listen on. Default: disabled."),
        DocumentedKey("dashboard", "", "The read-only web page of the mesh."),
        DocumentedKey("dashboard.enabled", "true", "Whether this node serves it."),
        DocumentedKey("dashboard.listen", "127.0.0.1:5075", "Address to listen on; requires `tls` except on loopback."),
        DocumentedKey(
            "dashboard.url", "https://weft.example.com",
            "Address that browsers use, and that builds print. Default: from `listen`."),
        DocumentedKey(
            "dashboard.tls", "", "An RSA or ECDSA certificate: browsers reject the node's own. Default: none."),
        DocumentedKey("dashboard.tls.certificate", "tls/dashboard.pem", "The certificate, followed by its chain."),
        DocumentedKey("dashboard.tls.key", "tls/dashboard.key", "Its private key; mode 0600."),
        DocumentedKey("records", "", "Records and logs of builds, for `weft mesh builds` and `logs`."),
        DocumentedKey("records.size", "1GiB", "Disk space for them. Default: 1GiB, at most 2% of the disk."),
        DocumentedKey("records.age", "30d", "Older records are deleted."),
        DocumentedKey("log", "", "The node's log, written to standard error."),
        DocumentedKey("log.level", "info", "One of debug, info, warning, error."),
        DocumentedKey("log.format", "text", "text for people, json for programs."),
        DocumentedKey("drainTimeout", "60s", "How long running stages may take to finish after SIGTERM."),
    ]
}
