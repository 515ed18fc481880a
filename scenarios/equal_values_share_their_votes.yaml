about: >
  Three sides write with one timestamp. Two of them write green, which three members then have. It wins against the two members with
  the value of the oldest node.

cluster: { nodes: a b c d e }
clocks: { granularity: 100ms }

timeline:
  - 4s partition a b | c | d e
  - 6s put a color red
  - 6s put c color green
  - 6s put d color green
  - 10s heal

check:
  - get everywhere color is green
