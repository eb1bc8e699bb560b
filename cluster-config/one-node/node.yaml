# A node of its own: a registry for this host, and a cache of others. Every key is here; a key
# behind a # shows its example or default. Run: weft node --config node.yaml

# Name of this node, as in its certificate.
name: one

# Where the node stands: a rack, a room, a site. Layers come from the own zone first.
# zone: default

# Folder of layers and caches. Builds on this host may share it, another node may not.
store: /var/lib/weft

# The node's certificate, from `weft ca issue node`. Read again when a file changes.
# tls:
#   # The certificate, then its authority's.
#   certificate: tls/a.pem
#   # Its private key; mode 0600.
#   key: tls/a.key
#   # The mesh's authority: who is believed.
#   authority: tls/authority.pem
#   # Certificates that are not believed any more. Absent: none.
#   denied: tls/denied
#   # The authority's key. With it this node renews the others' certificates; give it to one or two
#   # nodes.
#   authorityKey: tls/authority.key
#   # With `authorityKey`: clients that get new certificates, too, as client:NAME or class:NAME.
#   # Absent: none, so that one that was stolen soon ends.
#   renews: ['client:ci']

# Links to other nodes and clients: HTTP/2, with certificates on both sides.
# peers:
#   # Address to listen at.
#   listen: 10.0.0.1:5090
#   # Address that others call. Absent: `listen`, or the node's name when that is 0.0.0.0 or [::].
#   advertise: 10.0.0.1:5090
#   # Some nodes of the mesh; the first that answers tells of the others. Empty: this node begins a
#   # mesh.
#   join: [10.0.0.2:5090, 10.0.0.3:5090]

# The registry that this node is: for docker, podman, skopeo, and as a mirror.
registry:
  # Address to listen at; elsewhere than on 127.0.0.1 it speaks TLS.
  listen: 127.0.0.1:5080
  # Address in answers to clients. Absent: `listen`.
  # advertise: a.example.com:5080
  # Further names under which clients know this registry, as in containerd's `hosts.toml` or a
  # proxy before it. Asked for another registry's images by name, it has none but those of
  # `upstreams`.
  # names: [registry.example.com]
  # A certificate that docker believes. Absent: the node's own.
  # tls:
  #   # The certificate, then those above it.
  #   certificate: tls/registry.pem
  #   # Its private key; mode 0600.
  #   key: tls/registry.key
  # Who gets in. Certificates of the mesh always do.
  # auth:
  #   # Whether people without a name may pull. Absent: true on 127.0.0.1, false elsewhere.
  #   anonymousPull: true
  #   # File of names and tokens, as `weft ca token` writes it. Absent: none.
  #   users: users
  # Who may push where. Absent: nobody.
  # push:
  #     # Patterns of repos: `*` is one level, `**` all below.
  #   - repos: ['shop/**']
  #     # Of these: user:NAME, client:NAME, node:NAME, class:NAME.
  #     who: ['class:ci', 'user:ann']
  # Who may pull what. Absent: everyone who got in, everything.
  # pull:
  #     # Patterns of repos, as for push.
  #   - repos: ['**']
  #     # As for push, and `anyone`: everyone who got in.
  #     who: [anyone]
  # Repos that are caches, for `--cache-repo` and BuildKit: where room is lacking their least
  # recently used images go. Others keep what has a tag.
  # caches: ['cache/**']
  # Registries that this node fetches from, and keeps what it fetched.
  # - name: Name under which clients ask for it.
  # - url: Where it is; a path may follow.
  # - allow: Patterns of repos that may be fetched.
  upstreams:
    - name: docker.io
      url: https://registry-1.docker.io
      allow: ['library/**']

# What builds may take of this host.
capacity:
  # Stages that run at once. Absent: as many as cores.
  # slots: 4
  # Layers that come from other nodes at once.
  # transfers: 16
  # Memory of all stages together. Absent: four fifths of the host's.
  # memory: 12GiB
  # Size of the store; the least used goes first. Absent: no bound.
  # disk: 200GiB
  # Space on the store's file system to keep free: with less the node takes no stage, and below
  # half of it running ones are ended where cleaning the store is not enough.
  reserve: 5GiB
  # First of the 65536 ids of this host that stand for users of stages (`users: own`); greater
  # ids of theirs begin at 2147549184. Nobody else may have these.
  # users: 1879048192

# Classes of builds, and what each may. Absent: `default`, which may publish all.
# classes:
#     # As in clients' certificates.
#   - name: default
#     # Of stages: nat (the outside, not this host), host (all), none.
#     network: nat
#     # Of stages: own (their root is nobody on this host; where that can't be the node does not
#     # start), auto (own, or the host's with a warning), host (their root is the host's).
#     users: own
#     # Repos that its builds may publish to: shop/** in any registry, or
#     # registry.example.com/shop/**. Absent: none.
#     publish: ['**']
#     # Memory of one stage, kept for it while it runs. Absent: what `capacity.memory` has left.
#     memory: 4GiB
#     # Processes of one stage.
#     processes: 4096
#     # Longest time of one stage.
#     time: 1h
#     # Classes whose stages its builds may reuse, besides its own.
#     reuse: []

# Who may have this node take no more work, make the ledger and change its voters: client:NAME,
# node:NAME, class:NAME. Absent: nobody, but everybody may make the ledger.
# administrators: ['client:ci']

# Who agrees on what was published: the same `voters` in all nodes' configs. Absent: nobody
# does.
# ledger:
#   # Names of the 1, 3, 5 or 7 nodes that begin it, with etcd; `weft mesh voter` changes them
#   # later.
#   voters: [a, b, c]
#   # Voters only: where the others' etcd calls; all use the same port. Absent: the host of
#   # `peers.listen`, 5095.
#   listen: 10.0.0.1:5095
#   # Voters only: where this node's own etcd answers it, on this host alone.
#   client: 127.0.0.1:5096
#   # Voters only: etcd's folder. Absent: `ledger` in the store.
#   data: /var/lib/weft/ledger
#   # Of the ledger's own authority, as `weft ca init` makes it.
#   certificate: ledger.pem
#   # Its private key; mode 0600.
#   key: ledger.key
#   # The ledger's authority; not the mesh's.
#   authority: ledger-authority.pem
#   # Voters only: size of etcd's database at which it takes no more.
#   quota: 4GiB
#   # In place of `voters`: an etcd that is there, spoken to by this node for others, as in
#   # [https://10.0.0.9:2379].
#   etcd: 
#   # With `etcd`: of all its keys. Absent: weft/.
#   prefix: 
#   # Registries and repos that builds call by several names: the same in all nodes' configs. Each
#   # node's own registry is one for itself: never list two of them as one. Absent: none.
#   repos:
#       # The name that counts: a registry's, or that of one repo, as in
#       # `registry.example.com/shop`.
#     - name: registry.example.com
#       # The others.
#       aliases: ['10.0.0.9:5000', registry.corp]

# Voters only: locks for builds by werf, the same at all voters: `werf build --synchronization
# http://NODE:55581`.
# locks:
#   # Address to listen at: plain HTTP, for all who reach it. Absent: nowhere.
#   listen: 10.0.0.1:55581

# Numbers for Prometheus, at /metrics; and /health.
metrics:
  # Address to listen at. Absent: nowhere.
  listen: 127.0.0.1:5070

# What the node says on standard error.
log:
  # One of debug, info, warning, error.
  level: info
  # text for people, json for programs.
  # format: text

# After SIGTERM: how long running stages may take to end.
# drainTimeout: 60s
