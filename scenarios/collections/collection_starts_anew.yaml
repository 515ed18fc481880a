about: >
  A hash expires and is filled again. A field counts from zero, and a new deadline brings no old field back. A string
  then replaces the hash for good.

cluster:
  nodes: a b

timeline:
  - 3s redis a HSET h x 1 n 5 and PEXPIRE h 500
  - 4s redis a HINCRBY h n 2 is 2
  - 4100ms redis a EXPIRE h 2 is 1
  - 4200ms redis a HGETALL h is "n 2"
  - 4200ms redis b HGETALL h is "n 2"
  - 4300ms redis a SET h text PX 300
  - 5s redis a EXISTS h is 0
  - 5s redis b EXISTS h is 0
