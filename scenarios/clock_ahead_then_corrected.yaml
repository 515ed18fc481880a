about: >
  The clock of node b is fifty years ahead while it writes and deletes, and is then corrected. Timestamps from
  that time order only the keys that they belong to. Later writes and deletes of these keys win, and all other
  keys are unaffected. Hazards: D11.

cluster:
  nodes: a b c
  config: { sync_interval: 1s, gossip_interval: 500ms, tombstone_grace: 1s }

network: { delay: 1ms..10ms }

clocks: { compared: false }

timeline:
  - 1s  put a color red
  - 1s  put a size small
  - 1s  put a gone yes
  - 3s  jump b +1576800000s
  - 4s  put b color blue
  - 4s  delete b gone
  - 5s  put b other far
  - 6s  jump b -1576800000s
  - 8s  put a color green
  - 8s  delete c other
  - 9s  put b size large
  - 10s put c gone again

check:
  - replicas agree within 30s
  - get everywhere color is green
  - get everywhere size is large
  - get everywhere other is absent
  - get everywhere gone is again
