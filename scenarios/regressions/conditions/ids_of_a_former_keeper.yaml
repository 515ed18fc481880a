about: >
  a has handed its role to b, and is cut off before it takes it back. Only b still gives plain ids.

cluster: { nodes: a b c }

timeline:
  - 5s redis a EVAL "return(redis.call('INCR',KEYS[1]))" 1 jobs:id is 1
  - 6s mode a read-only
  - 7s redis b EVAL "return(redis.call('INCR',KEYS[1]))" 1 jobs:id is 2
  - 8s partition a | b c
  - 8s mode a normal
  - 16s redis a EVAL "return(redis.call('INCR',KEYS[1]))" 1 jobs:id
  - 16s redis b EVAL "return(redis.call('INCR',KEYS[1]))" 1 jobs:id is 3
  - 17s heal
