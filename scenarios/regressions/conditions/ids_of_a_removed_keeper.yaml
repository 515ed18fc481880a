about: >
  The keeper is cut off and removed, and goes on with plain ids. The others must give none.

cluster: { nodes: a b c }
clocks: { granularity: 100ms }

timeline:
  - 5s redis a EVAL "return(redis.call('INCR',KEYS[1]))" 1 jobs:id is 1
  - 6s partition a | b c
  - 15s remove a
  - 25s redis a EVAL "return(redis.call('INCR',KEYS[1]))" 1 jobs:id is 2
  - 25s redis b EVAL "return(redis.call('INCR',KEYS[1]))" 1 jobs:id
  - 26s redis a XADD events * by a
  - 26s redis b XADD events * by b
  - 30s heal
