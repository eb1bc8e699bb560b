# One of three nodes on one host, to try a mesh. Certificates, made in this folder: weft ca init
# --dir tls --node a=127.0.0.1 --node b=127.0.0.2 --node c=127.0.0.3 --client me --client you
# (and the token to push with: weft ca token me --file users)

# Name of this node, as in its certificate.
name: a

# Folder of layers and caches. Builds on this host may share it, another node may not.
store: /var/lib/weft-mesh/a

# The node's certificate, from `weft ca issue node`. Read again when a file changes.
tls:
  # The certificate, then its authority's.
  certificate: tls/nodes/a/a.pem
  # Its private key; mode 0600.
  key: tls/nodes/a/a.key
  # The mesh's authority: who is believed.
  authority: tls/authority.pem
  # Certificates that are not believed any more. Absent: none.
  denied: tls/denied

# Links to other nodes and clients: HTTP/2, with certificates on both sides.
peers:
  # Address to listen at.
  listen: 127.0.0.1:5090
  # Some nodes of the mesh; the first that answers tells of the others. Empty: this node begins
  # a mesh.
  join: [127.0.0.2:5090, 127.0.0.3:5090]

# The registry that this node is: for docker, podman, skopeo, and as a mirror.
registry:
  # Address to listen at; elsewhere than on 127.0.0.1 it speaks TLS.
  listen: 127.0.0.1:5080
  # Who gets in. Certificates of the mesh always do.
  auth:
    # File of names and tokens, as `weft ca token` writes it. Absent: none.
    users: users
  # Who may push where. Absent: nobody.
  push:
    - repos: ['**']
      who: ['user:me']

# What builds may take of this host.
capacity:
  # Stages that run at once. Absent: as many as cores.
  slots: 2
  # Memory of all stages together. Absent: four fifths of the host's.
  memory: 2GiB
  # Space on the store's file system to keep free: with less the node takes no stage, and below
  # half of it running ones are ended where cleaning the store is not enough.
  reserve: 1GiB

# Who may have this node take no more work, make the ledger and change its voters: client:NAME,
# node:NAME, class:NAME. Absent: nobody, but everybody may make the ledger.
administrators: ['client:me']

# Who agrees on what was published: the same `voters` in all nodes' configs. Absent: nobody
# does.
ledger:
  # Names of the 1, 3, 5 or 7 nodes that begin it, with etcd; `weft mesh voter` changes them
  # later.
  voters: [a, b, c]
  # Of the ledger's own authority, as `weft ca init` makes it.
  certificate: tls/nodes/a/ledger.pem
  # Its private key; mode 0600.
  key: tls/nodes/a/ledger.key
  # The ledger's authority; not the mesh's.
  authority: tls/nodes/a/ledger-authority.pem

# Numbers for Prometheus, at /metrics; and /health.
metrics:
  # Address to listen at. Absent: nowhere.
  listen: 127.0.0.1:5070

# After SIGTERM: how long running stages may take to end.
drainTimeout: 20s
