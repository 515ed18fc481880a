about: >
  a and b are 10 s ahead, and follow c, the only synchronized clock. That must not make them follow its leap, too, which would end a lock.

seed: 1

cluster: { nodes: a b c, config: { majority_prefixes: [locks/] } }
clocks: { synchronized: c, a: { skew: +10s }, b: { skew: +10s } }

timeline:
  - 10s redis a SET locks/x anna NX PX 200000 is OK
  - 20s jump c +2h
  - 40s redis b SET locks/x ben NX PX 200000 is (nil)
  - 41s get a locks/x is anna
