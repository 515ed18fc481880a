about: >
  Node b deletes a sibling and collects the delete while it is alone.
seed: 8952631

cluster:
  nodes: [a, b]
  config:
    tombstone_grace: 1s
    policies: s/=siblings

timeline:
  - 1s put a s/k v1
  - 2s crash a
  - 7s remove a
  - 7s delete b s/k
  - 12s restart a
  - 12.1s crash a
