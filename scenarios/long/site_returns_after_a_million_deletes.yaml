about: >
  A site is cut off, writes two thousand keys, and is removed. The other side then deletes a million other keys, and a
  thousand of the site's. All tombstones are collected before the site returns. Exactly the thousand stay deleted.

cluster:
  nodes: a c
  config: { tombstone_grace: 1s, sync_interval: 60s }

timeline:
  - 3s  isolate c
  - 4s  put c orders/1..1000
  - 4s  put c drafts/1..1000
  - 8s  remove c
  - 9s  delete a drafts/1..1000
  - repeat 200 every 1s:
      - 10s delete a sessions/{n}/1..5000
  - 240s heal

check:
  - replicas agree within 60s
  - count everywhere orders/ is 1000
  - count everywhere drafts/ is 0
