about: >
  A voter left while nobody heard it. The check counted the votes again without it, and rejected a right result.
seed: 1

cluster:
  nodes: a b c d

clocks: { granularity: 100ms }

timeline:
  - 5s partition a d | b c
  - 6s put a k old
  - 6s put b k young
  - 7s heal
  - 15s isolate d
  - 15.1s leave d
  - 30s heal

check:
  - get a k is old
