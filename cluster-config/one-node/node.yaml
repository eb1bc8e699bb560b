# A standalone node: a registry for this host and a pull-through cache. Every key is listed; a
# key that is commented out shows its example or default. Run: weft node --config node.yaml

# Name of this node, as in its certificate.
name: one

# Location of the node: a rack, room or site. Peers in the same zone are tried first for layers.
# zone: default

# Directory for layers and caches. Local builds may share it; another node may not.
store: /var/lib/weft

# The node's certificate, from `weft ca issue node`. Reloaded when a file changes.
# tls:
#   # The certificate, followed by the CA certificate.
#   certificate: tls/a.pem
#   # Its private key; mode 0600.
#   key: tls/a.key
#   # CA certificate of the mesh.
#   authority: tls/authority.pem
#   # List of revoked certificates. Default: none.
#   denied: tls/denied
#   # The CA's private key. With it, this node renews other nodes' certificates; give it to one or
#   # two nodes.
#   authorityKey: tls/authority.key
#   # With `authorityKey`: clients whose certificates are also renewed, as client:NAME or
#   # class:NAME. Default: none, so that a stolen certificate expires soon.
#   renews: ['client:ci']
#   # With `authorityKey`: the CA directory of `weft mesh init`. This node accepts its join tokens,
#   # renews the clients that joined, and adds voters. Default: none.
#   enrollment: tls/ca

# Connections to other nodes and clients: HTTP/2 with mutual TLS.
# peers:
#   # Address to listen on.
#   listen: 10.0.0.1:5090
#   # Address that peers connect to. Default: `listen`, or the node's name if that is 0.0.0.0 or
#   # [::]. With it, a node does not follow its host's address.
#   advertise: 10.0.0.1:5090
#   # Seed nodes; the rest are discovered from the first that responds. Empty: this node starts a
#   # new mesh.
#   join: [10.0.0.2:5090, 10.0.0.3:5090]

# The node's built-in registry: for docker, podman, skopeo, and as a mirror.
registry:
  # Address to listen on; uses TLS except on 127.0.0.1.
  listen: 127.0.0.1:5080
  # Address in responses to clients. Default: `listen`.
  # advertise: a.example.com:5080
  # Other names that clients use for this registry, as in containerd's `hosts.toml` or a reverse
  # proxy. Requests that name another registry are served only for `upstreams`.
  # names: [registry.example.com]
  # A certificate that docker trusts. Default: the node's certificate.
  # tls:
  #   # The certificate, followed by its chain.
  #   certificate: tls/registry.pem
  #   # Its private key; mode 0600.
  #   key: tls/registry.key
  # Authentication. Mesh certificates are always accepted.
  # auth:
  #   # Whether `anyone` includes callers without a login, as a mirror for dockerd needs.
  #   anonymousPull: false
  #   # File of user tokens, written by `weft ca token`. Default: none.
  #   users: users
  # Push permissions. Default: all pushes are denied.
  # push:
  #     # Repo patterns: `*` is one level, `**` any depth.
  #   - repos: ['shop/**']
  #     # Any of user:NAME, client:NAME, node:NAME, class:NAME.
  #     who: ['class:ci', 'user:ann']
  # Pull permissions. Default: every admitted client may pull every repo.
  # pull:
  #     # Repo patterns, as for push.
  #   - repos: ['**']
  #     # As for push, or `anyone`: every admitted client.
  #     who: [anyone]
  # Who also gets the images that were built in this store without `--repo`, as for pull.
  # Default: only the holder of the store's `registry-token`.
  # localImages: ['user:ann']
  # Cache repos, for `--cache-repo` and BuildKit: their least recently used images are evicted
  # when disk space is low. Other repos keep all tagged images.
  # caches: ['cache/**']
  # Registries for which this node is a pull-through cache.
  # - name: Registry name that clients use.
  # - url: Its URL; may include a path.
  # - allow: Patterns of repos that may be fetched.
  upstreams:
    - name: docker.io
      url: https://registry-1.docker.io
      allow: ['library/**']

# Limits on the resources that builds use on this host.
capacity:
  # Maximum concurrent stages; 0 runs none. Default: the number of cores, or the cgroup's CPU
  # quota.
  # slots: 4
  # Maximum concurrent layer downloads from other nodes.
  # transfers: 16
  # Total memory for all stages. Default: 80% of the host's, or of the cgroup's limit.
  # memory: 12GiB
  # Store size limit; least used data is evicted. Default: unlimited.
  # disk: 200GiB
  # Disk space to keep free on the store's file system. Below it stages wait for eviction; below
  # half of it, running stages are stopped if eviction does not free enough. Default: 10%, at
  # most 5GiB.
  reserve: 5GiB
  # First of the 65536 host IDs that the users of stages are mapped to (`users: own`); higher
  # IDs are mapped from 2147549184. These IDs must not be used for anything else.
  # users: 1879048192

# The platforms that this node announces and accepts steps for.
# platforms:
#   # Accept steps for other platforms, where `qemu-user-static` is installed.
#   emulate: true
#   # Announce this as the node's own platform, and all others as emulated. The host must run or
#   # emulate it. Default: the host's.
#   native: linux/amd64

# The mesh's policy, from `weft mesh policy apply`: auto (it replaces `classes` and `login` of
# this file), required (the node also takes no work without one), ignored (this file applies).
# policy: auto

# Build classes and their permissions. Default: `default`, which may publish anywhere.
# classes:
#     # Class name, as in client certificates.
#   - name: default
#     # Stage network: nat (outbound, no access to this host), host (all), none.
#     network: nat
#     # User namespace of stages: own (root is unprivileged on the host; the node does not start
#     # without it), auto (own, or else host with a warning), host (root is the node's root). A
#     # rootless node always uses own.
#     users: own
#     # Repos its builds may publish to: shop/** in any registry, or registry.example.com/shop/**.
#     # `{repository}` is the path of a job's repository. Default: none.
#     publish: ['**']
#     # Memory limit per stage, reserved while it runs. Default: the rest of `capacity.memory`.
#     memory: 4GiB
#     # Process limit per stage.
#     processes: 4096
#     # Timeout per stage.
#     time: 1h
#     # Timeout of a shell from `--introspect-…`; 0s forbids shells.
#     shellTime: 30m
#     # Classes whose stages its builds may reuse, besides its own.
#     reuse: []
#     # Its reviews may reuse steps and cache mounts of their repository's protected refs that a
#     # secret has touched.
#     reuseSecrets: false
#     # Registries that nodes may pull its bases from, although `network` blocks them. Default:
#     # none; with nat, a node that listens on loopback may use those on loopback.
#     registries: [registry.example.com]

# Identities that may drain this node, see and cancel all builds, initialize the ledger and
# change its voters: client:NAME, node:NAME, class:NAME. Default: none, but any peer may
# initialize the ledger.
# administrators: ['client:ci']

# Registries that this node uploads layers to for clients. First match wins. Default: none;
# layers pass through a client.
# uploads:
#     # HOST[:PORT], as in the clients' `--repo`.
#   - registry: registry.example.com
#     # Classes that the entry is for. Default: all.
#     classes: [default]
#     # Directory of a config.json with the node's credentials; requires `classes`. Default: the
#     # node asks the client for a token.
#     dockerConfig: /etc/weft/docker
#     # Allow plain HTTP if the registry does not speak TLS.
#     plainHTTP: false

# A remote cache that keeps steps when nodes are gone. Default: none.
# cache:
#   # Its repository; the same on all nodes.
#   repo: registry.example.com/weft-cache
#   # Directory of a config.json with credentials. Default: ~/.docker.
#   dockerConfig: /etc/weft/docker
#   # Allow plain HTTP if the registry does not speak TLS.
#   plainHTTP: false
#   # Whether cache mounts go there, too.
#   mounts: true

# The record of published stages. Set the same `voters` on all nodes. Default: no ledger.
# ledger:
#   # The 1, 3, 5 or 7 initial voters (etcd members); change them later with `weft mesh voter`.
#   voters: [a, b, c]
#   # false: this node is or may become a voter, listed in `voters` or not, and never starts a new
#   # etcd cluster. `weft mesh init` and `weft mesh join` set it.
#   bootstrap: true
#   # Voters only: etcd's peer address; same port on all voters. Default: the host of
#   # `peers.listen`, 5095.
#   listen: 10.0.0.1:5095
#   # Voters only: etcd's client address; loopback only.
#   client: 127.0.0.1:5096
#   # Voters only: etcd's data directory. Default: `ledger` in the store.
#   data: /var/lib/weft/ledger
#   # Certificate issued by the ledger's CA, from `weft ca init`.
#   certificate: ledger.pem
#   # Its private key; mode 0600.
#   key: ledger.key
#   # CA certificate of the ledger, not the mesh's.
#   authority: ledger-authority.pem
#   # Voters only: etcd's database quota; writes fail once it is reached.
#   quota: 4GiB
#   # Instead of `voters`: an external etcd that this node uses for the mesh, e.g.
#   # [https://10.0.0.9:2379].
#   etcd: 
#   # With `etcd`: prefix of all keys. Default: weft/.
#   prefix: 
#   # Aliases of registries and repos that have several names; must be the same on all nodes. Each
#   # node's built-in registry is distinct: never list one as an alias of another. Default: none.
#   repos:
#       # Canonical name of a registry, or of one repo, as in `registry.example.com/shop`.
#     - name: registry.example.com
#       # Its other names.
#       aliases: ['10.0.0.9:5000', registry.corp]

# Voters only: locks for werf, shared by all voters: `werf build --synchronization
# http://NODE:55581`.
# locks:
#   # Address to listen on: plain HTTP, no authentication. Default: disabled.
#   listen: 10.0.0.1:55581

# With `tls.authorityKey`: CI jobs log in here with OIDC tokens. Default: none may.
# login:
#   # The issuers whose tokens are accepted.
#   issuers:
#       # One of github, gitlab, kubernetes.
#     - kind: gitlab
#       # The tokens' `iss`. Default: that of github.com, or of the cluster that this node runs in.
#       url: https://gitlab.example.com
#       # Its key set. Default: by OIDC discovery.
#       keysURL: https://gitlab.example.com/oauth/discovery/keys
#       # CA of its HTTPS server. Default: the host's CAs.
#       authority: tls/issuer.pem
#       # A bearer token for reading its keys; sent only to the host of `keysURL`, or else of `url`.
#       # Default: none.
#       tokenFile: issuer-token
#       # Allow rules that name no owner, repository or namespace.
#       anyOwner: false
#       # Claims that rules may use with any value, though weft does not know that such tokens
#       # exist.
#       uncheckedClaims: []
#       # The first rule that matches a token applies.
#       rules:
#           # All must match. A list allows several values, and `*` is any text.
#         - claims: {project_id: 42, ref_protected: true}
#           # The class that the job gets.
#           class: default
#           # First part of the job's name. Default: `kind`.
#           name: gitlab
#           # Of the certificate, up to 24h. Default: 2h on GitHub, otherwise that of the token, up to
#           # 6h.
#           lifetime: 2h
#           # The job's part of the cache: protected (its repository's), review (its ref's), none (as a
#           # client without a login), auto (protected for GitLab's protected refs and for service
#           # accounts, otherwise review).
#           scope: auto
#   # The servers that `weft mesh login --buildx` uses. Default: none.
#   builders:
#       # The class whose jobs use it. Default: all that have no other server.
#     - class: default
#       # Where jobs reach it.
#       address: builder.example.com:7411
#       # CA of its certificate. Default: the mesh's, and those of the job's host.
#       authority: tls/builder-ca.pem

# Prometheus metrics at /metrics, and a health check at /health.
metrics:
  # Address to listen on. Default: disabled.
  listen: 127.0.0.1:5070

# The read-only web page of the mesh.
# dashboard:
#   # Whether this node serves it.
#   enabled: true
#   # Address to listen on; requires `tls` except on loopback.
#   listen: 127.0.0.1:5075
#   # Address that browsers use, and that builds print. Default: from `listen`.
#   url: https://weft.example.com
#   # An RSA or ECDSA certificate: browsers reject the node's own. Default: none.
#   tls:
#     # The certificate, followed by its chain.
#     certificate: tls/dashboard.pem
#     # Its private key; mode 0600.
#     key: tls/dashboard.key

# Records and logs of builds, for `weft mesh builds` and `logs`.
# records:
#   # Disk space for them. Default: 1GiB, at most 2% of the disk.
#   size: 1GiB
#   # Older records are deleted.
#   age: 30d

# The node's log, written to standard error.
log:
  # One of debug, info, warning, error.
  level: info
  # text for people, json for programs.
  # format: text

# How long running stages may take to finish after SIGTERM.
# drainTimeout: 60s
