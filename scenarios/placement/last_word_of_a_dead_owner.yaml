about: >
  The owner loses its disk after another node has copied the data. That node is no longer an owner, but keeps the
  only copy until the owner has it again.

cluster:
  nodes: a
  later: b
  config:
    placement: =1x1
  capacity: { b: 64 }

timeline:
  - 3s put a k/1..20
  - 5s isolate b on partition-gained
  - 5s join b
  - 9s crash a
  - 9s wipe a
  - 9s capacity a 64
  - 9s crash b
  - 9s capacity b 1
  - 9s restart b
  - 9s restart a
  - 9s heal

check:
  - count everywhere k/ is 20
