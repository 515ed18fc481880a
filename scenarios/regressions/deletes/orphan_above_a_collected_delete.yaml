about: >
  A removed member has deleted a key and written it anew, and its resync orphans that value. The key is absent, although the only
  delete that is left on record is older than the member's own. The checks must accept that. Found by seed 8000463.
seed: 4

cluster:
  nodes: a b
  config: { old_deletes: true }

timeline:
  - 4.1s  put a color v1
  - 5.1s  isolate b
  - 5.1s  purge a color
  - 5.11s delete b color
  - 5.11s put b color v2
  - 6.91s remove b
  - 6.91s delete a t/4
  - 11.91s heal

check:
  - count everywhere color is 0
