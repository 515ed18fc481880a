about: >
  A value is replaced by one from a clock that is decades ahead while node c is away. No peer has the first
  value any more, so c must accept the second one before it marks both as seen. The far timestamp does not
  delay the collection of other deletes. Hazards: D7.

cluster:
  nodes: a b c
  config: { sync_interval: 1s, gossip_interval: 500ms, tombstone_grace: 1s }

network: { delay: 1ms..10ms }

clocks: { compared: false }

timeline:
  - 1s  put a other yes
  - 2s  isolate c
  - 3s  put a color red                   # never reaches c
  - 4s  jump b +1576800000s
  - 5s  put b color blue                  # replaces it with a far timestamp
  - 5s  delete b other
  - 6s  jump b -1576800000s
  - 7s  put b beside yes
  - 7s  put a k/1..20
  - 8s  delete a k/1..10                  # must be collected despite the far timestamp
  - 12s heal
  - 16s crash b
  - 20s put c color green
  - 22s restart b

check:
  - replicas agree within 30s
  - get everywhere color is green
  - get everywhere other is absent
  - get everywhere beside is yes
  - count everywhere k/ is 10
