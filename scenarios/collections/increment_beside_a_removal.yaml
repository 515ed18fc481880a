about: >
  One node removes a member with the score 4.1, while another adds 2. Only the 2 stays.

cluster:
  nodes: a b

timeline:
  - 3s redis a ZADD z 4.1 x
  - 4s isolate b
  - 7s redis a ZREM z x is 1
  - 8s redis b ZINCRBY z 2 x
  - 12s heal
  - 16s redis a ZSCORE z x is 2
  - 16s redis b ZSCORE z x is 2
