about: >
  Expired values returned when the clock was set back: a little, far, or while the node was off. A value that
  still had time to live keeps it.

cluster:
  nodes: a
  config: { tombstone_grace: 1h }
clocks: { compared: false }

timeline:
  - 1s  put a first secret ttl=2s
  - 1s  put a long lived ttl=30m
  - 4s  jump a -3s
  - 4s  expect get a first is absent
  - 10s add a cell/hits 1 ttl=2s
  - 15s jump a -20m
  - 16s put a new fresh ttl=10s
  - 17s expect get a first is absent
  - 17s expect get a cell/hits is absent
  - 17s expect get a new is fresh
  - 40s crash a
  - 41s jump a -20m
  - 42s restart a
  - 43s expect get a new is absent
  - 43s expect get a long is lived
