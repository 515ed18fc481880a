about: >
  Seed 15900363 of random-placement. The only copy of an overwrite is in quarantine when a mirror begins at that node, so it
  hears nothing of the key. It moves to a node with the earlier value, and must not count that as received.

cluster:
  nodes: a b

timeline:
  - 2s put a k red
  - 3s isolate a
  - 3.1s put a k blue
  - 3.3s corrupt a k
  - 3.4s crash a
  - 3.5s restart a
  - 3.6s get a k
  - 3.8s watch a k
  - 5s watch b k
  - 20s watch b k
  - 30s heal
