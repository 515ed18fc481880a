about: >
  A node returns from a backup with a history that the others have truncated, and patches it. Before a sync
  session restores the missing base, another node rewrites or deletes the key. This overrules the patch
  everywhere, even on nodes that still have the base. Hazards: E6.

cluster:
  nodes: a b c
  config:
    tombstone_grace: 1s
    policies: log/=history:local-over-network

network: { delay: 1ms..10ms }

timeline:
  - 1s      put a log/k "old....."
  - 1s      put a log/gone "old....."
  - 1s      put a log/short "old....."
  - 1s      put a log/late "old....."
  - 2s      put b log/k ld offset=1
  - 2s      put b log/gone ld offset=1
  - 2s      put b log/late ld offset=1
  - 4s      snapshot c
  - 5s      put a log/k new
  - 5s      put a log/gone new
  - 5s      put a log/short new
  - 5s      put a log/late new
  - 20s     crash c
  - 21s     restore c
  - 22s     restart c
  - 22000ms put c log/k HH offset=4
  - 22000ms put c log/gone HH offset=4
  - 22000ms put c log/short HH offset=4
  - 22000ms put c log/late HH offset=4
  - 22150ms put a log/k MMMM
  - 22600ms put b log/short MMMM
  - 23000ms delete a log/gone
  - 24000ms put b log/late MMMM

check:
  - replicas agree within 30s
  - get everywhere log/k is MMMM
  - get everywhere log/gone is absent
