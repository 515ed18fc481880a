about: >
  A node with a new disk writes a history before it meets its cluster, which has retired many origins. Its own origin must be
  later than these, or no stream would carry the edit.
seed: 1

cluster:
  nodes: a b
  config: { policies: k=history }
disks: { past_starts: 1000000 }

timeline:
  - 2s put b first yes
  - 5s crash a
  - 5s wipe a
  - 5s isolate a
  - 5s configure a seed_nodes ""
  - 5s restart a
  - 6s put a k v
  - 6s drop 1st..50th sync-open a -> b
  - 6s drop 1st..50th sync-open b -> a
  - 6.1s heal
  - 12s get b k is v
  - 13s wait
