about: >
  Three values collide, two of them tie, and their authors have joined in the same second. The first vote result stands, and the
  check must accept either. From seed 20270105069 of random-storm.

seed: 1

cluster:
  nodes: a b c d e

clocks: { granularity: 1s }

timeline:
  - 2s   partition a b | c d | e
  - 3.1s put b color red
  - 3.1s put d color green
  - 3.1s put e color blue
  - 3.5s heal
  - 3.5s drop 1st..3rd vote-request b -> e
  - 20s  get everywhere color is found
