about: >
  Nodes crash when they begin to hand off, and when they have dropped a replica but not yet deleted its rows.

cluster:
  nodes: a b
  later: c d e
  config:
    placement: =4x2

timeline:
  - 4s put a row/1..600
  - 6s crash a on partition-losing
  - 6s crash b on partition-lost
  - 6s join c
  - 6s join d
  - 6s join e
  - 7s restart a
  - 7s crash a on partition-lost
  - 12s restart b
  - 12s restart a
  - 12s crash b on partition-lost
  - 16s restart b

check:
  - count everywhere row/ is 600
