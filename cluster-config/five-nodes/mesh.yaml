# The client `ci` of the five nodes. Install as ~/.weft/mesh.yaml, next to its certificate.

# Client certificate, from `weft ca issue client`.
certificate: ci.pem

# Its private key; mode 0600.
key: ci.key

# CA certificate of the mesh.
authority: authority.pem

# Nodes, or load balancers in front of them; one that responds is enough.
join: [10.0.0.1:5090, 10.0.0.2:5090, 10.0.0.3:5090]

# Build class; must be listed in the certificate.
class: ci

# Whether this host builds stages itself.
work:
  # auto: only for work that no node accepts; always: as an additional node; never.
  here: never
