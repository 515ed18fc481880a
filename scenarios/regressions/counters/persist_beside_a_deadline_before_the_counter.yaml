about: >
  The clock of a is so far behind that the deadline which it sets lies before the counter began. That passed for the end of an earlier
  life, and beat the concurrent change of b, although the longest life wins. Found by seed 8501767.

cluster:
  nodes: a b
clocks: { compared: false }

timeline:
  - 0s    skew a -70s
  - 1s    add b cell/visits 3
  - 1.01s isolate a
  - 1.01s expire a cell/visits 20s
  - 1.02s expire b cell/visits never

check:
  - get everywhere cell/visits is 3
