about: >
  A removed node has deleted a key and written it again. Without evidence, its write is orphaned on its return, and the key
  is absent.

cluster:
  nodes: a b c
  config: { old_deletes: true, tombstone_grace: 200ms }

timeline:
  - 2s   isolate c
  - 3s   delete c color
  - 3.5s put c color green
  - 4s   crash c
  - 6s   remove c
  - 7s   delete a t/4
  - 12s  restart c

check:
  - get everywhere color is absent
