about: >
  Flipped bits put the timestamps of some records ahead. The writes that replace these records must not follow them, or they would
  beat later writes.
seed: 4

cluster:
  nodes: a b

timeline:
  - 2s put a k/0..39
  - 3s isolate b
  - repeat 40 every 10ms:
    - 4s corrupt b k/{n}
  - 4.5s put b k/0..39
  - repeat 40 every 1ms:
    - 4.6s put a k/{n} green
  - 5s heal
  - repeat 40 every 1ms:
    - 9s get a k/{n} is green
