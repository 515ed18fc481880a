about: >
  A value expires while node c is away with a slow clock. Expiry hides the value from reads and changes
  nothing else. After the value was collected, no node shows it again, not even node c. Hazards: K29.

cluster:
  nodes: a b c
  config: { sync_interval: 1s, gossip_interval: 500ms, tombstone_grace: 1s }

network: { delay: 1ms..10ms }
clocks: { compared: false, c: { skew: -4s } }

timeline:
  - 1s  put a session/1 open ttl=3s
  - 1s  put a session/2 open
  - 2s  crash c
  - 6s  expect get a session/1 is absent
  - 7s  restart c
  - 20s put b late yes

check:
  - replicas agree within 30s
  - get everywhere session/1 is absent
  - get everywhere session/2 is open
  - get everywhere late is yes
