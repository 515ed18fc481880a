about: >
  The keeper takes an item just as bulk data begins to fill the slow link to the worker's node. The answer waits behind it for 100 s,
  as docs/queues.md says. The simulator's client gave up after 90 s, and the item seemed to be lost. With other seeds, the pop
  comes too late, and takes nothing.

cluster:
  nodes: a b c

sites:
  links:
    - b c -> a rate=128kbit rtt=100ms

timeline:
  - 20s     redis a RPUSH jobs first second third
  - 25s     redis c LPOP jobs is first
  - 30s     put b note/1..40
  - 30.01s  put b note/last x
  - 30.02s  redis b LPOP jobs is second
  - 30.6s   redis c LPOP jobs
  - 30.85s  put a video/1..8 size=200000
