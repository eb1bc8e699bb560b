# One of five nodes on five hosts. Install as /etc/weft/node.yaml, with its certificates in
# /etc/weft/tls. Node a renews certificates. To add a registry user: weft ca token NAME

# Name of this node, as in its certificate.
name: b

# Location of the node: a rack, room or site. Peers in the same zone are tried first for layers.
zone: rack-1

# The node's certificate, from `weft ca issue node`. Reloaded when a file changes.
tls:
  # The certificate, followed by the CA certificate.
  certificate: tls/b.pem
  # Its private key; mode 0600.
  key: tls/b.key
  # CA certificate of the mesh.
  authority: tls/authority.pem
  # List of revoked certificates. Default: none.
  denied: tls/denied

# Connections to other nodes and clients: HTTP/2 with mutual TLS.
peers:
  # Address to listen on.
  listen: 0.0.0.0:5090
  # Address that peers connect to. Default: `listen`, or the node's name if that is 0.0.0.0 or
  # [::]. With it, a node does not follow its host's address.
  advertise: 10.0.0.2:5090
  # Seed nodes; the rest are discovered from the first that responds. Empty: this node starts a
  # new mesh.
  join: [10.0.0.1:5090, 10.0.0.3:5090]

# The node's built-in registry: for docker, podman, skopeo, and as a mirror.
registry:
  # Address to listen on; uses TLS except on 127.0.0.1.
  listen: 0.0.0.0:5080
  # Address in responses to clients. Default: `listen`.
  advertise: b.example.com:5080
  # Authentication. Mesh certificates are always accepted.
  auth:
    # File of user tokens, written by `weft ca token`. Default: none.
    users: users
  # Push permissions. Default: all pushes are denied.
  push:
    - repos: ['shop/**', 'cache/**']
      who: ['class:ci']
  # Pull permissions. Default: every admitted client may pull every repo.
  pull:
    - repos: ['**']
      who: [anyone]
  # Registries for which this node is a pull-through cache.
  upstreams:
    - name: docker.io
      url: https://registry-1.docker.io
      allow: ['library/**']
    - name: ghcr.io
      url: https://ghcr.io
      allow: ['example/**']

# Limits on the resources that builds use on this host.
capacity:
  # Store size limit; least used data is evicted. Default: unlimited.
  disk: 200GiB
  # Disk space to keep free on the store's file system. Below it stages wait for eviction; below
  # half of it, running stages are stopped if eviction does not free enough. Default: 10%, at
  # most 5GiB.
  reserve: 10GiB

# Build classes and their permissions. Default: `default`, which may publish anywhere.
classes:
  - name: ci
    publish: ['shop/**']
  - name: default
    publish: ['try/**']
    memory: 4GiB
    time: 30m
    reuse: [ci]

# Identities that may drain this node, see and cancel all builds, initialize the ledger and
# change its voters: client:NAME, node:NAME, class:NAME. Default: none, but any peer may
# initialize the ledger.
administrators: ['client:ci']

# The record of published stages. Set the same `voters` on all nodes. Default: no ledger.
ledger:
  # The 1, 3, 5 or 7 initial voters (etcd members); change them later with `weft mesh voter`.
  voters: [a, b, c, d, e]
  # Certificate issued by the ledger's CA, from `weft ca init`.
  certificate: tls/ledger.pem
  # Its private key; mode 0600.
  key: tls/ledger.key
  # CA certificate of the ledger, not the mesh's.
  authority: tls/ledger-authority.pem

# Prometheus metrics at /metrics, and a health check at /health.
metrics:
  # Address to listen on. Default: disabled.
  listen: 10.0.0.2:5070

# The node's log, written to standard error.
log:
  # text for people, json for programs.
  format: json

# How long running stages may take to finish after SIGTERM.
drainTimeout: 5m
