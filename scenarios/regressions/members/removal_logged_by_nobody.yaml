about: >
  b stores the removal of a, and loses its power before it logs or answers it. It rightly collects a delete without a.
  When a returned, the check of collections took it for a member that had never been away.
seed: 417

cluster: { nodes: a b, config: { tombstone_grace: 1s } }

timeline:
  - 1s put a k first
  - 2s crash a
  - 8s remove a
  - 8002ms crash b
  - 8002ms restart b
  - 9s put b gone v
  - 9s delete b gone
  - 16s restart a
  - 17s wait

check:
  - get everywhere gone is absent
