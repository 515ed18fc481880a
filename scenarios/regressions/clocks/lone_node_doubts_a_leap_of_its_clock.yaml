about: >
  A node without peers goes by its old time for an hour after its clock has leapt, so an expired hash keeps its rows. The checks
  must accept that. Found by seed 8007599.
seed: 8007599

cluster:
  nodes: [a]
clocks: { compared: false }

timeline:
  - 0s skew a -172800s
  - 0s crash a
  - 0s restart a
  - 0s skew a +0s
  - 0s redis a MULTI and HSET login/2h user b data v18 and EXPIRE login/2h 8 and EXEC
