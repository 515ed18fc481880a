about: >
  A deadline ends an increment, and the nodes collect the key. A backup still has the increment, and its node counts on. The
  ended increment must not count again.
seed: 1

cluster:
  nodes: a b
  config: { stream_credit: 1, tombstone_grace: 1s }

timeline:
  - 1.98s add a cell/hits 1
  - 2.01s snapshot b
  - 2.01s expire b cell/hits 1s
  - 3.51s add a cell/hits 1
  - 3.51s crash a
  - 3.51s restart a
  - 3.51s add a cell/hits 1
  - 3.51s crash a
  - 3.51s restart a
  - 3.51s add a cell/hits 1
  - 3.51s crash a
  - 3.51s restart a
  - 3.51s add a cell/hits 1
  - 3.61s add a cell/hits 1
  - 3.61s crash b
  - 3.61s restore b
  - 3.61s restart b
  - 3.61s add b cell/hits 1000
