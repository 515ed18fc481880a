about: >
  Of two nodes, one has a clock that is far behind, so the other one seems to be ahead. A counter whose deadline that node has set itself
  still starts again at zero. After an idle time, nodes with equal clocks do not take each other for slow.

seed: 1

cluster: { nodes: a b }
clocks: { compared: false }

timeline:
  - 3s put a idle 5 ttl=200s
  - 205s crash b
  - 206s restart b
  - 208s redis b INCR idle is 1
  - 210s crash b
  - 210s skew b -2h
  - 211s restart b
  - 215s redis a INCR hits and INCR hits and EXPIRE hits 2
  - 220s redis a INCR hits is 1
  - 221s skew b +0s
