about: >
  Prefixes become `siblings` and `history`. A node then returns from a snapshot with values that were overwritten or deleted under
  `lww`. None of them comes back, also where a later write has replaced its successor.

cluster: { nodes: a b c, config: { rules_wait: true, tombstone_grace: 1h } }

timeline:
  - 3s put a cart/1..3 ack=3
  - 3s put a doc/1..2 ack=3
  - 4s snapshot c
  - 5s put b cart/1 second
  - 5s put b cart/2 second
  - 5s delete b cart/3
  - 5s put b doc/1 second
  - 5s delete b doc/2
  - 7s configure a policies cart/=siblings,doc/=history:prefer-local
  - 7s configure b policies cart/=siblings,doc/=history:prefer-local
  - 7s configure c policies cart/=siblings,doc/=history:prefer-local
  - 8s stop a
  - 10s restart a
  - 12s stop b
  - 14s restart b
  - 16s stop c
  - 18s restart c
  - 30s get a cart/2 is second
  - 31s put a cart/2 third saw=last expect 200
  - 33s crash c
  - 34s restore c
  - 35s restart c
  - 50s wait

check:
  - get everywhere cart/1 is second
  - get everywhere cart/2 is third
  - get everywhere cart/3 is absent
  - get everywhere doc/1 is second
  - get everywhere doc/2 is absent
