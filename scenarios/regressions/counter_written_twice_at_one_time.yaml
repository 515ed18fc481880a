about: >
  Below cluster level 3, two nodes write a counter with the same timestamp. One value wins, and increments count on top
  of it. That holds too if the first increment is made at level 3.

cluster:
  nodes: a b
  config: { policies: c/=counter }

timeline:
  - 0s downgrade b
  - 3s put a c/1 60
  - 3s put b c/1 60
  - 4s put a c/2 60
  - 4s put b c/2 60
  - 5s expect get a c/1 is 60
  - 5s incr a c/1 1
  - 5s incr b c/1 2
  - 7s expect get b c/1 is 63
  - 8s upgrade b
  - 12s incr a c/1 4
  - 12s incr a c/2 4
  - 14s expect get b c/1 is 67
  - 14s expect get b c/2 is 64
