about: >
  Two of four members had the younger value first, and the fourth is down for good. Its vote could make a tie, so the poll
  stays open. The check counted only the three that run. From seed 19300117 of random-dense.

cluster:
  nodes: a b c d

clocks: { granularity: 100ms }

timeline:
  - 3s isolate d
  - 3.1s leave d
  - 20s partition a | b c
  - 21s put a k old
  - 21s put b k young
  - 22s heal

check:
  - get everywhere k is old
