# The client `me` of the three nodes: weft build --mesh mesh.yaml

# Client certificate, from `weft ca issue client`.
certificate: tls/clients/me/me.pem

# Its private key; mode 0600.
key: tls/clients/me/me.key

# CA certificate of the mesh.
authority: tls/authority.pem

# Nodes, or load balancers in front of them; one that responds is enough.
join: [127.0.0.1:5090, 127.0.0.2:5090, 127.0.0.3:5090]

# Build class; must be listed in the certificate.
class: default

# Whether this host builds stages itself.
work:
  # auto: only for work that no node accepts; always: as an additional node; never.
  here: auto
