about: >
  A request reaches the only holder of its key just after a crash, and the holder is back before it counts as down. The request
  waited for ten seconds, and held back the later ones for its key.

cluster:
  nodes: a b
  labels: { b: site=b }
  config: { suspect_timeout: 20s, placement: [k/=1x1@site=b] }

timeline:
  - 10s put a k/1 one expect 200
  - 11s crash b
  - 11s put a k/1 two expect 504
  - 12s restart b
  - 14s crash a
