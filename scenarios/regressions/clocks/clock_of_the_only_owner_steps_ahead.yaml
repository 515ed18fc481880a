about: >
  The clock of a partition's only owner steps nine minutes ahead, which is no leap. It must not remove a value that lives for
  five.

cluster: { nodes: c a b, capacity: { c: 64 }, config: { placement: [=1x1], tombstone_grace: 5s } }
clocks: { compared: false }

timeline:
  - 8s put a k alive ttl=5m
  - 15s skew c +9m
  - 60s skew c +0s
  - 70s read a k is alive
