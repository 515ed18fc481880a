about: >
  A new node copies the data while a member is itself catching up. That member is complete, but its word confirms no absence.

seed: 1

cluster: { nodes: a b, later: [c] }
network: { delay: 1ms..2ms }

timeline:
  - 3s put a first v
  - 4s crash b
  - 5s put a archive/1..100 size=20000
  - 7s put a owner ann
  - 14s set bandwidth 1000000
  - 14s delay every read-reply a -> c by 30ms
  - 15s restart b
  - 15s join c
  - 15700ms read c owner is ann
  - 25s wait
