about: >
  The keeper restarts with a clock that is 30 s ahead, and gets the grants of its peers before it has read their clocks.
  It must wait for these, or it calls a held lock expired.

seed: 1

cluster: { nodes: a b c }

timeline:
  - 5s redis b SET lock anna NX PX 20000 is OK
  - 6s crash a
  - 6s skew a +30s
  - 6s delay every checkup b -> a by 400ms
  - 6s delay every checkup c -> a by 400ms
  - 7s restart a
  - 7100ms redis a SET lock ben NX PX 20000 is (nil)
  - 10s get everywhere lock is anna
