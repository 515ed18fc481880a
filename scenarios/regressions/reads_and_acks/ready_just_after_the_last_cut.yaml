about: >
  A node starts while it is cut off, and is ready after a few seconds. Its health check is the last step, so the cut has ended
  when the answer comes. READY took the peer for reachable since the start.

cluster:
  nodes: a b

timeline:
  - 2s   put a door open
  - 3s   crash b
  - 4s   put a door shut
  - 4s   isolate b
  - 5s   restart b
  - 15s  redis b PING is PONG
