about: >
  Node a plans a sweep, and then learns of a renewal. That deadline passes too, while a second renewal is under way.
  The hash survives.

cluster:
  nodes: a b
  config: { tombstone_grace: 500ms }

timeline:
  - 3s redis a HSET h x 1 and EXPIRE h 3
  - 4s isolate b
  - 5s redis b PEXPIRE h 6850 is 1
  - 10s heal
  - 11750ms isolate b
  - 11800ms redis b EXPIRE h 9000 is 1
  - 22s heal
  - 26s redis a HGET h x is 1
  - 26s redis b HGET h x is 1
