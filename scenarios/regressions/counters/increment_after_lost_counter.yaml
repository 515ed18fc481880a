about: >
  Node a adds three to a counter. Node b knows only the first of these increments. Node a loses its record, gets the old
  state from b, and adds one more. This increment must not replace the two that only node c still knows.
name: increment_after_lost_counter
seed: 1

cluster:
  nodes: a b c
  config: { policies: counts/=counter, sync_interval: 1s, gossip_interval: 500ms }

network: { delay: 1ms..10ms }

timeline:
  - 4s put a counts/x +1
  - 6s partition a c | b
  - 7s put a counts/x +1
  - 7.5s put a counts/x +1
  - 9s partition a | b | c
  - 9.5s corrupt a counts/x
  - 10s partition a b | c
  - 18s put a counts/x +1
  - 21s heal

check:
  - replicas agree within 20s
  - get everywhere counts/x is 4
