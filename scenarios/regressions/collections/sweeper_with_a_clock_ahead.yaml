about: >
  The node that sweeps has a clock that is a day ahead, and writes to one hash. The other node keeps both hashes, and answers for them.

seed: 1

cluster:
  nodes: a b
  config: { tombstone_grace: 1s }
clocks: { compared: false }

timeline:
  - 3s redis b HSET idle x 1 and EXPIRE idle 9000
  - 4s redis b HSET used x 1 and EXPIRE used 9000
  - 5s skew a +24h
  - 6s redis a HSET used w 2
  - 20s redis b HLEN idle is 1
  - 21s redis b HLEN used is 2
  - 22s skew a +0s
  - 25s redis a DBSIZE is 2
  - 26s redis a HGET idle x is 1
