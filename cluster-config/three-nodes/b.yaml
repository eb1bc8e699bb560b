# One of three nodes on one host, to try a mesh. Create certificates here with: weft ca init
# --dir tls --node a=127.0.0.1 --node b=127.0.0.2 --node c=127.0.0.3 --client me --client you
# (and a push token with: weft ca token me --file users)

# Name of this node, as in its certificate.
name: b

# Directory for layers and caches. Local builds may share it; another node may not.
store: /var/lib/weft-mesh/b

# The node's certificate, from `weft ca issue node`. Reloaded when a file changes.
tls:
  # The certificate, followed by the CA certificate.
  certificate: tls/nodes/b/b.pem
  # Its private key; mode 0600.
  key: tls/nodes/b/b.key
  # CA certificate of the mesh.
  authority: tls/authority.pem
  # List of revoked certificates. Default: none.
  denied: tls/denied

# Connections to other nodes and clients: HTTP/2 with mutual TLS.
peers:
  # Address to listen on.
  listen: 127.0.0.2:5090
  # Seed nodes; the rest are discovered from the first that responds. Empty: this node starts a
  # new mesh.
  join: [127.0.0.1:5090, 127.0.0.3:5090]

# The node's built-in registry: for docker, podman, skopeo, and as a mirror.
registry:
  # Address to listen on; uses TLS except on 127.0.0.1.
  listen: 127.0.0.2:5080
  # Authentication. Mesh certificates are always accepted.
  auth:
    # File of user tokens, written by `weft ca token`. Default: none.
    users: users
  # Push permissions. Default: all pushes are denied.
  push:
    - repos: ['**']
      who: ['user:me']

# Limits on the resources that builds use on this host.
capacity:
  # Maximum concurrent stages; 0 runs none. Default: the number of cores, or the cgroup's CPU
  # quota.
  slots: 2
  # Total memory for all stages. Default: 80% of the host's, or of the cgroup's limit.
  memory: 2GiB
  # Disk space to keep free on the store's file system. Below it stages wait for eviction; below
  # half of it, running stages are stopped if eviction does not free enough. Default: 10%, at
  # most 5GiB.
  reserve: 1GiB

# Identities that may drain this node, see and cancel all builds, initialize the ledger and
# change its voters: client:NAME, node:NAME, class:NAME. Default: none, but any peer may
# initialize the ledger.
administrators: ['client:me']

# The record of published stages. Set the same `voters` on all nodes. Default: no ledger.
ledger:
  # The 1, 3, 5 or 7 initial voters (etcd members); change them later with `weft mesh voter`.
  voters: [a, b, c]
  # Certificate issued by the ledger's CA, from `weft ca init`.
  certificate: tls/nodes/b/ledger.pem
  # Its private key; mode 0600.
  key: tls/nodes/b/ledger.key
  # CA certificate of the ledger, not the mesh's.
  authority: tls/nodes/b/ledger-authority.pem

# Prometheus metrics at /metrics, and a health check at /health.
metrics:
  # Address to listen on. Default: disabled.
  listen: 127.0.0.2:5070

# How long running stages may take to finish after SIGTERM.
drainTimeout: 20s
