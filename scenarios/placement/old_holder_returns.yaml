about: >
  A removed node returns after its keys were deleted and the tombstones were garbage-collected. They stay deleted.

cluster:
  nodes: a b c d
  config:
    placement: =2x2

timeline:
  - 4s put b k/1..20
  - 5s crash a
  - 9s remove a
  - 16s delete c k/1..20
  - 35s restart a

check:
  - count everywhere k/ is 0
