about: >
  The keeper keeps plain job ids while another node is down, and after that node has been the keeper for a while. During a
  partition, only the last keeper gives them.

cluster: { nodes: a b c }

timeline:
  - 5s redis c EVAL "return(redis.call('INCR',KEYS[1]))" 1 jobs:id is 1
  - 6s crash c
  - 12s redis b EVAL "return(redis.call('INCR',KEYS[1]))" 1 jobs:id is 2
  - 13s restart c
  - 18s redis b EVAL "return(redis.call('INCR',KEYS[1]))" 1 jobs:id is 3
  - 19s cut c -> a
  - 19s cut a -> c
  - 19s redis c EVAL "return(redis.call('INCR',KEYS[1]))" 1 jobs:id
  - 25s heal
  - 30s partition a | b c
  - repeat 3 every 1s:
    - 36s redis a EVAL "return(redis.call('INCR',KEYS[1]))" 1 jobs:id
    - 36s redis b EVAL "return(redis.call('INCR',KEYS[1]))" 1 jobs:id
    - 36s redis a XADD events * by a
    - 36s redis b XADD events * by b
  - 40s heal

check:
  - get everywhere jobs:id is 10
  - redis everywhere XLEN events is 6
