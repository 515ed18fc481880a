about: >
  A read-only node skipped the state of a copy, and called keys absent that it had not received.

cluster:
  nodes: a b
  config: { stream_credit: 1 }

timeline:
  - 2s put a k/1..80
  - 4s mode b read-only
  - 4s crash b
  - 4s wipe b
  - 4s restart b
  - 4.3s expect get b k/80 is found
  - 12s redis b PING is PONG
  - 12s put b k/1 other expect 503
