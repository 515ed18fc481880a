about: >
  Two members had blue, and the oldest had red. The fourth was cut off, and copies red while the poll is open. It has no vote,
  or the tie would go to red.

seed: 1

cluster:
  nodes: a b c d

clocks: { granularity: 100ms }

timeline:
  - 8s isolate d
  - 15s partition a | b c | d
  - 20s put a color red
  - 20s put b color blue
  - 30s partition a b c | d
  - 45s expect get b color is red
  - 50s heal

check:
  - get everywhere color is blue
