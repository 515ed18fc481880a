about: >
  The clock of the first node is two minutes behind. It is the keeper, and must not give the others' locks a deadline that has passed.

cluster: { nodes: a b c }

timeline:
  - 5s skew a -2m
  - 10s redis b SET lock bob NX PX 30000 is OK
  - 10.5s redis b GET lock is bob
  - 11s redis c SET lock cid NX PX 30000 is (nil)
  - 12s heal
