about: >
  The clock of a is so far behind that it ignores the timestamp of the counter. Ten seconds later that timestamp is within
  max_clock_drift. The next write moved the clock of a to it, past the deadline that this very write was to lift.

cluster:
  nodes: a b
clocks: { compared: false }

timeline:
  - 0s    skew a -70s
  - 2s    add b cell/visits 3
  - 3s    isolate a
  - 4s    expire a cell/visits 20s
  - 13s   expire a cell/visits never
  - 14s   get a cell/visits is 3
  - 15s   wait

check:
  - get everywhere cell/visits is 3
