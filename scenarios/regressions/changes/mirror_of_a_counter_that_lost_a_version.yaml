about: >
  Node a loses the versions of two counters, increments them, and shows the partial sums to mirrors. Their cursors counted
  the lost versions as received, so they never got the whole sums: neither after the repair, nor from another node.
seed: 1

cluster:
  nodes: a b
  config: { policies: c/=counter }

timeline:
  - 2s put b c/1 +20
  - 2s put b c/2 +20
  - 3s watch a c/1
  - 3s watch a c/2
  - 4s isolate a
  - 4s corrupt a c/1
  - 4s corrupt a c/2
  - 4.1s put a c/1 +1
  - 4.1s put a c/2 +1
  - 4.2s watch a c/1
  - 4.2s watch a c/2
  - 4.3s heal
  - 9s watch a c/1
  - 9s watch b c/2
