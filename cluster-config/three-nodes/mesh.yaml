# The client `me` of the three nodes: weft build --mesh mesh.yaml

# The certificate, from `weft ca issue client`.
certificate: tls/clients/me/me.pem

# Its private key; mode 0600.
key: tls/clients/me/me.key

# The mesh's authority: who is believed.
authority: tls/authority.pem

# Nodes to ask; the first that answers is taken.
join: [127.0.0.1:5090, 127.0.0.2:5090, 127.0.0.3:5090]

# Class of the builds; one of the certificate's.
class: default

# Whether this host builds stages itself.
work:
  # auto: while no node takes work; always: as one more node; never.
  here: auto
