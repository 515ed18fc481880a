about: >
  A late duplicate of the read request of b, and a late heartbeat response with its context, let the deposed leader a
  confirm a later read. It returns the value from before the write.
seed: 0
nodes: a b c
timeline:
  - 3s set duplicate 100%
  - 3s set late 40%
  - 3s read b 1
  - 3.5s isolate a
  - 6s write b 1 1
  - 6.1s set loss 100%
  - 6.1s heal
  - 10s read a 1
  - 11s read a 1
