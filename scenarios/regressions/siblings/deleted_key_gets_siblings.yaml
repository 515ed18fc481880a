about: >
  A key is written and deleted under lww, and its prefix then gets siblings. The checks must not miss the old value.

cluster: { nodes: a b, config: { rules_wait: true } }

timeline:
  - 3s put a c/1 v
  - 3s put a c/2 old
  - 4s put b c/2 new
  - 5s delete a c/1
  - 8s configure a policies c/=siblings
  - 8s configure b policies c/=siblings
  - 9s stop a
  - 10s restart a
  - 12s stop b
  - 13s restart b
  - 30s wait
check: [get everywhere c/1 is absent, get everywhere c/2 is new]
