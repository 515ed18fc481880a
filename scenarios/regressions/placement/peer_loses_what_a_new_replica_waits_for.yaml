about: >
  Node b tells node a of a write, and loses it with a corrupt record. Node a must not stay behind for good, and refuse its
  collections. Found by seed 9009771.
seed: 3
last_phase: hold

cluster:
  nodes: [a, b]

timeline:
  - 0s place =1x2
  - 1s redis a MULTI and HDEL k x and HDEL k cell and HLEN k and EXEC
  - 1s put b filler v1
  - 1s crash a
  - 1s restart a
  - 1s redis a ZADD k 10995116277760 x 12094627905536 cell
  - 1s corrupt b
