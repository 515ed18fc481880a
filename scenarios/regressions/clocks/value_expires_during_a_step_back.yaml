about: >
  A value expires between the last turn of a node and a step back of its clock. It is rightly gone, but the check knew only the
  times that the clock had shown. From seed 19300127 of random-dense.

cluster:
  nodes: a
clocks: { compared: false }

timeline:
  - 3.01s put a k v ttl=1s
  - 4.005s get a k
  - 4.02s jump a -800ms
  - 4.03s expect get a k is absent
