about: >
  b takes the sessions for expired, but a has renewed them. No kind of delete at b wrote a tombstone, so they returned.

cluster:
  nodes: a b

timeline:
  - 3s put a cell/k/1..4 ttl=2s
  - 3s put a cell/p/1 v ttl=2s
  - 3s put a cell/kept v ttl=2s
  - 3.2s isolate b
  - 4s expire a cell/k/1 24h
  - 4s expire a cell/k/2 24h
  - 4s expire a cell/k/3 24h
  - 4s expire a cell/k/4 24h
  - 4s expire a cell/p/1 24h
  - 4s expire a cell/kept 24h
  - 6s redis b DEL cell/k/1 is 0
  - 6s redis b GETDEL cell/k/2
  - 6s redis b EXPIRE cell/k/3 0 is 0
  - 6s redis b MULTI and UNLINK cell/k/4 and EXEC
  - 6s purge b cell/p/ is 0
  - 7s heal

check:
  - count everywhere "" is 1
  - get everywhere cell/kept is v
