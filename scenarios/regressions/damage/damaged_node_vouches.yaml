about: >
  b loses the only copy of an overwrite, and a catches up from it. b must not tell a that the first value is replaced, or a
  mirror that moves from a to c never gets it.

cluster:
  nodes: a b c

timeline:
  - 2s isolate a
  - 2.5s put b k first
  - 3s isolate b
  - 3.2s put b k second
  - 3.5s corrupt b k
  - 3.7s get b k
  - 5s partition a b | c
  - 10s watch a k
  - 11s watch c k
  - 12s heal
  - 30s watch c k
