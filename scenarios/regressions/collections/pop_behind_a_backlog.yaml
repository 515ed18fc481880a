about: >
  The hub sends a shop data for two minutes. A pop of the shop takes nothing meanwhile, because its answer would wait behind
  that data. Appends need no keeper, and go on.

cluster: { nodes: a b }
sites: { links: [b -> a rate=128kbit rtt=100ms] }

timeline:
  - 30s redis a RPUSH jobs first second
  - 35s redis b LPOP jobs is first
  - 40s put a video/1..10 size=200000
  - 40s redis b LPOP jobs is LOADING
  - 43s redis b MULTI and LLEN jobs and EXEC is LOADING
  - 45s redis b MULTI and HSET third f v and RPUSH jobs third and EXEC is "1 2"
  - 220s redis b LPOP jobs is second
