about: >
  b learns from a that a deadline has ended the key, and increments it again. Its clock still shows a time before that deadline.
  The increment came after the end, so it must survive a concurrent one. Found by seed 15427283.

cluster:
  nodes: a b
clocks: { compared: false }

timeline:
  - 2s   isolate b
  - 2s   add b cell/n 1 ttl=15s
  - 2.1s jump a +30s
  - 2.1s jump b -40s
  - 2.2s add a cell/n 4 ttl=86400s
  - 2.3s heal
  - 8s   add a cell/n 512
  - 8s   add b cell/n 1024 ttl=86400s

check:
  - get everywhere cell/n is 1540
