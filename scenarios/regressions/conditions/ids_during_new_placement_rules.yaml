about: >
  b restarts with new placement rules, and has the only replica of its partitions. The keeper still numbers under the former rules,
  so b must give no plain id.

cluster: { nodes: a b c }

timeline:
  - 5s redis b EVAL "return(redis.call('INCR',KEYS[1]))" 1 jobs:id is 1
  - 6s place =1x2
  - 6s crash b
  - 6s restart b
  - 8s redis a EVAL "return(redis.call('INCR',KEYS[1]))" 1 jobs:id
  - 8s redis b EVAL "return(redis.call('INCR',KEYS[1]))" 1 jobs:id
  - 9s redis b EVAL "return(redis.call('INCR',KEYS[1]))" 1 jobs:id
  - 12s heal
