about: >
  A waiting pop needs its keeper, whose link is full. The next one stands behind it, and times out although its node has the item. The
  checks must accept that. Found by seed 8101269.

cluster: { nodes: a b c }
sites:
  links:
    - b c -> a rate=128kbit rtt=100ms
timeline:
  - 30s redis a RPUSH k first and LPOP k
  - 30.9s redis b BLPOP k 1
  - 31s put b large/1..7 size=200000
  - 31.05s redis c RPUSH k job and RPUSH k more
  - 31.6s redis b BLPOP k 1
  - 32.5s redis b BLPOP k 1
  - 200s wait
