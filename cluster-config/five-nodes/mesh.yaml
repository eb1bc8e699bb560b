# The client `ci` of the five nodes: as ~/.weft/mesh.yaml, with its certificate beside it.

# The certificate, from `weft ca issue client`.
certificate: ci.pem

# Its private key; mode 0600.
key: ci.key

# The mesh's authority: who is believed.
authority: authority.pem

# Nodes to ask; the first that answers is taken.
join: [10.0.0.1:5090, 10.0.0.2:5090, 10.0.0.3:5090]

# Class of the builds; one of the certificate's.
class: ci

# Whether this host builds stages itself.
work:
  # auto: while no node takes work; always: as one more node; never.
  here: never
