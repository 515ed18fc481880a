about: >
  A node leaves while another one is down. The handoff takes longer than the request waits.

cluster:
  nodes: a b c
  config:
    placement: =4x2

timeline:
  - 4s put a k/1..20
  - 6s crash c
  - 6s leave b
  - 42s restart c

check:
  - count everywhere k/ is 20
