about: >
  A mirror has received an overwrite whose only copy is then corrupt. It receives another change there, and moves to a node
  with the earlier value. Its cursor must still name the lost version, so that it starts over.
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
  - 3.7s put a k2 green
  - 3.8s watch a k
  - 4s heal
  - 30s watch b k
