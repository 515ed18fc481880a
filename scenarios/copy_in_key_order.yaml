about: A new node copies a large store in key order, while keys that the copy has passed are written and deleted.
cluster:
  nodes: a
  later: b
  config: { stream_credit: 400 }
timeline:
  - 2s put a k/1..150
  - 5s join b
  - 5.1s partition a | b
  - 5.2s put a k/1 late
  - 5.2s delete a k/10
  - 5.3s heal
check:
  - get everywhere k/1 is late
  - count everywhere k/ is 149
