about: >
  Node e is cut off for longer than `forget_after`, so all others are down for it. Node d crashes shortly before e
  returns, with writes that nobody else has. When e saw a majority again, it used to forget d at once, on its own
  count. The others then garbage-collected without d, and its writes were orphaned when it returned.

cluster:
  nodes: a b c d e
  config: { forget_after: 20s, tombstone_grace: 2s }

timeline:
  - 1s  put a old/1..50
  - 2s  partition a b c d | e
  - 30s cut d -> a
  - 30s cut d -> b
  - 30s cut d -> c
  - 31s put d order/1..20
  - 32s crash d
  - 33s delete a old/1..50
  - 34s heal
  - 46s restart d

check:
  - replicas agree within 30s
  - count everywhere order/ is 20
  - count everywhere old/ is 0
