about: >
  The clock of b is set back just after its start. Its hybrid clock goes on until its next input, so the unanswered write of a can have
  a later timestamp than any clock has shown. The judge must allow for that.
seed: 5

cluster: { nodes: a b }
clocks: { compared: false, b: { skew: +29.75s, drift: 165ppm } }

timeline:
  - 0s delay 1st member-table a -> b by 1s
  - 100ms skew b +24ms
  - 200ms put b k1 v1
  - 200ms put a k1 v2
  - 200ms crash a
