about: >
  A node begins to leave while another one is down, and crashes. After its restart, it hands off the rest and leaves unasked.

cluster:
  nodes: a b c
  config:
    placement: =4x2

timeline:
  - 8s put a k/1..20
  - 10s crash c
  - 10s leave b
  - 14s crash b
  - 16s restart b
  - 20s restart c
  - 50s expect event b leave-resumed is 1
  - 50s expect event a member-left is found

check:
  - count everywhere k/ is 20
