about: >
  The only copy of an overwrite is corrupt, so the earlier value returns from a peer. A mirror had received both, and kept
  the lost one.
seed: 1

cluster:
  nodes: a b

timeline:
  - 2s put a k red
  - 3s isolate a
  - 3.1s put a k blue
  - 3.2s watch a k
  - 3.3s corrupt a k
  - 3.4s crash a
  - 3.5s restart a
  - 3.6s get a k
  - 4s heal
  - 30s watch a k
