about: >
  A node returns with an empty disk at a new address. Its peers take its messages for those of its earlier self, and never call that one
  down. It must take the place anyway.
seed: 7008160
cluster: { nodes: a b c d }
sites: { links: [a b c d <-> a b c d] }
timeline:
  - 5s stop a
  - 5s stop b
  - 5s stop c
  - 5s stop d
  - 6s configure b advertise_address b2
  - 6557ms wipe b
  - 6557ms restart b
  - 7s restart a
  - 8.8s restart c
  - 9.7s restart d
  - 15s put d k v
