about: >
  A restored node patches a truncated value. A full write must replace all that its author has seen, not only the parents that it
  lists.
seed: 4

cluster:
  nodes: [a, b]
  config:
    tombstone_grace: 1s
    policies: log/=history:local-over-network log/short=history:prefer-network
    stream_credit: 1

timeline:
  - 1s put a log/k v1
  - 2s put b log/k v2 offset=1
  - 2s snapshot b
  - 2.01s put a log/k v3
  - 2.11s crash b
  - 3.11s restore b
  - 4.11s delay 1st sync-message a -> b by 1s
  - 4.11s restart b
  - 4.11s put b log/k v4 offset=4
  - 4.21s put a log/k v6
