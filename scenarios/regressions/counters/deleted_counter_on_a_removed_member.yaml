about: >
  A removed member goes on counting, while the others delete the counter and collect it. Only its new increments
  return.

cluster:
  nodes: a b c
  config: { sync_interval: 1s, gossip_interval: 500ms, tombstone_grace: 1s }

timeline:
  - 2s  add c cell/hits 64
  - 4s  isolate c
  - 5s  add c cell/hits 1
  - 12s remove c
  - 14s delete a cell/hits
  - 25s add c cell/hits 2
  - 26s heal

check:
  - replicas agree within 40s
  - get everywhere cell/hits is 3
