about: >
  The row of a field is corrupt, and later a whole disk is lost. The node gets the rows back from its peer, and counts
  each field once.

cluster:
  nodes: a b

timeline:
  - 3s redis a HSET h x 1 y 2
  - 4s isolate b
  - 4s corrupt b h%00%01hx
  - 4100ms redis b HGETALL h
  - 6s redis b HGETALL h
  - 7s heal
  - 10s redis b HLEN h is 2
  - 10s redis b HGETALL h is "x 1 y 2"
  - 11s crash a
  - 11s wipe a
  - 11s restart a
  - 11020ms redis a HLEN h
  - 16s redis a HLEN h is 2
