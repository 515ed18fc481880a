about: >
  The clock of one node is past all deadlines. Its reads hide the values, but its increments, its append, its condition and its new sibling
  rest on them. The other nodes lose nothing.

seed: 1

cluster:
  nodes: a b c
  config: { policies: cart/=siblings }
clocks: { compared: false }

timeline:
  - 3s redis a SET used 70 EX 18000 and SET log one EX 18000 and SET lock ann EX 18000
  - 3s redis b HINCRBY stats views 70 and EXPIRE stats 18000
  - 3s redis b ZADD board 70 ann and EXPIRE board 18000
  - 3s put a cart/ann socks ttl=5h
  - 5s isolate c
  - 5s skew c +24h
  - 6s redis c GET used is (nil)
  - 7s redis c INCR used and INCRBYFLOAT used 0.5 is 71.5
  - 7s redis c HINCRBY stats views 1 and HINCRBY stats views 1 is 72
  - 7s redis c ZINCRBY board 2 ann is 72
  - 7s redis c APPEND log two is 6
  - 7s redis c SET lock bob NX is (nil)
  - 7s put c cart/ann shoes
  - 8s heal
  - 15s redis a MGET used log lock is "71.5 onetwo ann"
  - 15s redis a HGET stats views is 72
  - 15s redis a ZSCORE board ann is 72
  - 15s get a cart/ann is siblings 2
  - 16s redis a EXPIRE used 18000 XX is 1
  - 17s skew c +0s
