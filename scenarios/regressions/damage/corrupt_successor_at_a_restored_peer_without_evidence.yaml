about: >
  A key is deleted without evidence. Node b removes its value in a resync, deletes it again, and that record is corrupt. Node
  a returns with the value and resyncs from b. The value must not come back. Found by seed 9009712.
seed: 4
last_phase: hold

cluster:
  nodes: [a, b, c]
  config: { old_deletes: true }

timeline:
  - 2s put b k1 v1
  - 2.2629s snapshot b
  - 2.3629s snapshot a
  - 2.3629s delete c k1
  - 8.1229s crash b
  - 8.1229s restore b
  - 8.1229s restart b
  - 8.3589s crash c
  - 8.3589s crash a
  - 8.3589s restore a
  - 9.3589s delete b k1
  - 11.5029s corrupt b k1
