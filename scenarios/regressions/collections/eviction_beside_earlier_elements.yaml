about: >
  A node that is cut off evicts a collection of each type, just after its own write to it. The earlier writes of the other node stay, with
  the deadline, and so does the whole sum of a field that it has incremented.

seed: 1

cluster:
  nodes: a b
  config: { cache_limits: [page/=64KiB] }

timeline:
  - 3s redis a HSET page/hash old 1 and HINCRBY page/hash hits 10 and EXPIRE page/hash 18000
  - 3s redis a SADD page/set old and EXPIRE page/set 18000
  - 3s redis a ZADD page/scores 1 old 10 hits and EXPIRE page/scores 18000
  - 3s redis a RPUSH page/list old and EXPIRE page/list 18000
  - 3s redis a XADD page/stream * n old and EXPIRE page/stream 18000
  - 5s isolate b
  - 6s redis a HINCRBY page/hash hits 5 and SADD page/set early and ZINCRBY page/scores 5 hits
  - 6s redis a RPUSH page/list early and XADD page/stream * n early
  - 7s redis b HINCRBY page/hash hits 3 and SADD page/set late and ZADD page/scores 2 late
  - 7s redis b RPUSH page/list late and XADD page/stream * n late
  - 8s put b page/large v size=70000 ttl=9h
  - 10s redis b EXISTS page/hash page/set page/scores page/list page/stream is 0
  - 11s heal
  - 20s redis b EXPIRE page/set 20000 XX is 1

check:
  - redis everywhere HGETALL page/hash is "hits 18"
  - redis everywhere SMEMBERS page/set is early
  - redis everywhere ZRANGE page/scores 0 -1 WITHSCORES is "hits 15"
  - redis everywhere LRANGE page/list 0 -1 is early
  - redis everywhere XLEN page/stream is 1
