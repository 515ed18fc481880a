about: >
  A node drops its replica, but the others do not hear it. A new owner does not wait for that node.

cluster:
  nodes: a
  later: b c
  config:
    placement: =8x1
  capacity: { b: 64, c: 64 }

timeline:
  - 3s put a k/1..20
  - 5s set delay 1ms..50ms
  - 5s isolate a on partition-lost
  - 5s join b
  - 7500ms join c
  - 8s heal

check:
  - count everywhere k/ is 20
