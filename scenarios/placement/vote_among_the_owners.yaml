about: >
  The owners of a partition vote like a whole cluster: two of three beat the oldest one.

cluster:
  nodes: a b c
  config: { placement: [=2x3] }

clocks: { granularity: 100ms }

timeline:
  - 6s partition a | b c
  - 8s put a k old
  - 8s put c k young
  - 20s heal

check:
  - get everywhere k is young
