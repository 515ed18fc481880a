about: >
  A partition goes from two replicas to one, and its node restarts. That replica waited for a member table, which nobody
  sends, and never collected a tombstone again.

cluster:
  nodes: a b
  config: { placement: [=1x2], tombstone_grace: 200ms }

timeline:
  - 3s redis a HSET k x 1
  - 4s place =1x1
  - 4s crash a
  - 4s restart a
  - 5s crash b
  - 5s restart b
  - 20s crash a
  - 20s restart a
  - 21s crash b
  - 21s restart b
  - 24s redis a DEL k is 1
