about: >
  A node returns with a backup from before a DEL, a pop and an expiry. None of these elements is back, and its counts
  are right.

cluster:
  nodes: a b
  config: { tombstone_grace: 500ms }

timeline:
  - 3s redis a HSET h x 1
  - 3s redis a ZADD z 1 x 2 y
  - 3s redis a SADD s x and EXPIRE s 3
  - 4s snapshot b
  - 5s redis a DEL h
  - 5s redis a ZPOPMIN z is "x 1"
  - 18s crash b
  - 18s restore b
  - 18s restart b
  - 26s redis a EXISTS h s is 0
  - 26s redis b EXISTS h s is 0
  - 26s redis a ZCARD z is 1
  - 26s redis b ZCARD z is 1
