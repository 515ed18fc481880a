about: >
  Node b finds a record corrupt in the millisecond in which a drops its replica. Its disk shows that before its log does, and
  `DROP` must not blame a. Found by seed 8907586.
seed: 8907586

cluster:
  nodes: [a, b]

timeline:
  - 0s delay 1st member-table b -> a by 100ms
  - 0s delay 2nd member-table b -> a by 1s
  - 0s place =1x2@site=x
  - 0s label a site=x
  - 0s label b site=x
  - 3s put a k1 v1
  - 4.9s delay 1st member-table b -> a by 60ms
  - 4.9s corrupt b k1
  - 4.999s delay 1st ping a -> b by 1s
  - 5s delay 1st member-table a -> b by 100ms
  - 5s delay 2nd member-table a -> b by 100ms
  - 5s delay 3rd member-table a -> b by 60ms
  - 5s delay 4th member-table a -> b by 60ms
  - 5s delay 5th member-table b -> a by 60ms
  - 5s label a site=y
  - 5s crash a
  - 5s restart a
  - 5.22s get b k1
