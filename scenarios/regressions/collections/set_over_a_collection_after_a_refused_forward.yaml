about: >
  A peer refuses a forwarded SET, so its own node runs it, and removes the elements of the key. The checks must not take that for
  a sweep. Found by seed 8021965.
seed: 1

cluster:
  nodes: [a, b]

timeline:
  - 10ms crash b
  - 10ms place =1x2
  - 10ms restart b
  - 10ms redis b ZADD h/1 10995116277760 x 12094627905536 cell
  - 10ms redis b SET h/1 v12 PX 900
  - 20ms mode a read-only
