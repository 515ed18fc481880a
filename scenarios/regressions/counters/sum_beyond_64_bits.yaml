about: >
  Two nodes add to a counter on both sides of a partition. Each share fits into 64 bits, but their sum does not. Reads return
  the exact sum, and the judge must compute it without an overflow.

cluster:
  nodes: a b
  config: { policies: n=counter }

timeline:
  - 3s partition a | b
  - 4s add a n 9223372036854775800
  - 4s add b n 800
  - 5s heal

check:
  - get everywhere n is 9223372036854776600
