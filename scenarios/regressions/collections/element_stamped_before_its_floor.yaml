about: >
  A clock that is ahead writes a key without a placement rule. Commands then took a hash for expired by that time, but
  its partition stamped their writes with an earlier one. An acknowledged field had expired at once.

cluster:
  nodes: a b
  config: { placement: [h/=1x2] }
clocks: { compared: false }

timeline:
  - 5s redis a HSET h/1 x 1 and EXPIRE h/1 9
  - 6s skew b +20s
  - 6s put b other v
  - 6050ms skew b +0s
  - 7s redis a HSET h/1 y 2 is 1
  - 8s redis a HGET h/1 y is 2
