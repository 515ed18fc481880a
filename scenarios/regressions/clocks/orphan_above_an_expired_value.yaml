about: >
  A removed member has deleted a key and written it anew, and its resync orphans that value. The others have only collected an
  older value that expired. The checks must take the key for absent. Found by seed 8508057.
seed: 8508057

cluster:
  nodes: [c, a, b]
  config:
    tombstone_grace: 200ms
    old_deletes: true

timeline:
  - 700ms put b color x701 size=5000 ttl=2s
  - 2s isolate c
  - 3s delete c color
  - 3.5s put c color green
  - 4s crash c
  - 6s remove c
  - 7s delete a t/4
  - 12s restart c
