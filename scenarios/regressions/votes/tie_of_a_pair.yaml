about: >
  Each of two nodes counted only itself just after a heal, so the younger value won.
seed: 1

cluster:
  nodes: a b

clocks: { granularity: 100ms }

timeline:
  - 3s isolate b
  - 5s put b k young
  - 5s put a k old
  - 9s heal

check:
  - get everywhere k is old
