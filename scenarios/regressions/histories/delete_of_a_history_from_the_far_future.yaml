about: >
  A node with a clock far ahead deletes a history, and collects it. Its peer must follow, or their sync sessions find a difference for
  ever.
seed: 6015876

cluster:
  nodes: [a, b]
  config:
    gossip_interval_min: 500ms
    gossip_interval_max: 500ms
    sync_interval: 1s
    tombstone_grace: 1s
    policies: gone=history:prefer-network
clocks: { compared: false }

timeline:
  - 1s jump b +1576800000s
  - 1.1s put b only v1
  - 1.1s delete b gone
  - 4.1s jump b -1576800000s
  - 4.1s delete b only
