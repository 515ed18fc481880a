about: >
  The clock is a year behind, and the disk has garbage-collected deletes of yesterday. A write must be later than those, so
  the checks must know them. Found by seed 15312725.

cluster:
  nodes: a

disks: { past_starts: 1000 }
clocks: { compared: false }

timeline:
  - 0s jump a -31536000s
  - 1s put a k red

check:
  - get a k is red
