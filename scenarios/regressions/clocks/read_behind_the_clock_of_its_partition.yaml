about: >
  A clock that is ahead sees a hash expire and writes it anew. Reads at the other node went by the clock of the keys
  without a rule, so they showed the old field beside the new one.

cluster:
  nodes: a b
  config: { placement: [h/=1x2] }
clocks: { compared: false }

timeline:
  - 5s redis a HSET h/1 x 1 and EXPIRE h/1 9
  - 6s skew b +20s
  - 6s redis b HSET h/1 y 2 is 1
  - 6200ms redis a HGETALL h/1 is "y 2"
  - 8s crash a
  - 8s restart a
  - 9s redis a HGETALL h/1 is "y 2"
