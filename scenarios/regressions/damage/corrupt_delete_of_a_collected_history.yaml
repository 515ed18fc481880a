about: >
  The delete of a history becomes corrupt at b, just before a collects it. The edit below it is still readable, and must not become the
  value again.
seed: 3

cluster:
  nodes: [a, b]
  config:
    tombstone_grace: 1s
    policies: log/=history:local-over-network

timeline:
  - 110ms put a log/gone v1
  - 110ms put b log/k v2 offset=4
  - 210ms put a log/k v3
  - 610ms delete a log/gone
  - 2.11s corrupt b log/gone
