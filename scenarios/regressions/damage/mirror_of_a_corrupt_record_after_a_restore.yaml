about: >
  A client of the changes is shown a corrupt record. The operator restores a snapshot with the same change log and a sound
  record. The cursor stayed valid, so the client never got the value.

cluster:
  nodes: a

timeline:
  - 1s  put a flag on
  - 2s  snapshot a
  - 3s  corrupt a flag
  - 3s  watch a ""
  - 4s  crash a
  - 4s  restore a
  - 4s  restart a
  - 6s  watch a ""
  - 18s watch a "" is 1
