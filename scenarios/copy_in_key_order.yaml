about: A new node copies a large store in key order, while keys that the copy has passed are written and deleted.
cluster:
  nodes: a
  later: b
  config: { stream_credit: 400, sync_interval: 1h }
network: { delay: 20ms..21ms }
timeline:
  - 2s put a k/1..150
  - 5s join b
  - 5.8s isolate b
  - 5.85s put a k/1 late
  - 5.85s delete a k/10
  - 5.9s heal
check:
  - get everywhere k/1 is late
  - count everywhere k/ is 149
