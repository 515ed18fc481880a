about: >
  A string replaces a hash, whose tombstones are still there. `MIRROR` must count the string as the value of that key.

cluster: { nodes: a }

timeline:
  - 0s redis a HINCRBY k cell 2
  - 0s redis a SET k v4
  - 10ms watch a ""
