about: >
  A value far ahead of the clocks expires, and b collects it before a does. The new member c takes the watermarks of a and the
  data of b, so it never learns of the value. Its write lost against it. Found by seed 8911822.
seed: 4

cluster:
  nodes: [a, b]
  later: [c]
  config:
    tombstone_grace: 8s
clocks: { compared: false }

timeline:
  - 10ms jump a +100000000s
  - 110ms delete a k1
  - 120ms jump a -100000000s
  - 820ms delete a k2
  - 820ms put a k1 v1 ttl=2s
  - 11.82s join c
  - 12.82s put c k1 v2

check:
  - get everywhere k1 is v2
