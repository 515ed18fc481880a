about: >
  Three sides write two keys with the same timestamps. For `size`, the two largest sides tie, and the older author wins. For
  `colour`, the only rival of the youngest side is one old node, and b and c take the value of the side that they meet first.
  All nodes restart before the heal, so no writer is left to ask.

cluster:
  nodes: a b c d e

clocks: { granularity: 100ms }

timeline:
  - 3s partition a | b c | d e
  - 5s put a size small
  - 5s put c size medium
  - 5s put e size large
  - 6s put a colour red
  - 6s put e colour blue
  - 10s crash a
  - 10s restart a
  - 10s crash b
  - 10s restart b
  - 10s crash c
  - 10s restart c
  - 10s crash d
  - 10s restart d
  - 10s crash e
  - 10s restart e
  - 20s partition a | b c d e
  - 30s heal

check:
  - get everywhere size is medium
  - get everywhere colour is blue
