about: >
  The call of a pop lies behind the bulk data of its own node. The client must learn that nothing was changed, and not get an
  answer that leaves this open.
seed: 1

cluster:
  nodes: a b c
sites:
  links:
    - b c -> a rate=128kbit rtt=100ms

timeline:
  - 30s redis a RPUSH jobs one two three four five
  - 35s redis b LPOP jobs
  - 40s put b large/1..7 size=200000
  - 80s redis b LPOP jobs is LOADING
  - 200s redis a LLEN jobs is 4
