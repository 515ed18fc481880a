about: >
  Most versions of an import get new dots in their partition. The keys are deleted and collected, and the partition
  moves to a new node. A second import restores none of them.
  Hazards: D21.

cluster:
  nodes: a
  later: b
  config: { placement: =1x1, tombstone_grace: 1s }

timeline:
  - 4s  import-sparse a row/ 400
  - 5s  delete a row/1..400
  - 12s join b
  - 16s leave a
  - 26s import-sparse b row/ 400

check:
  - count everywhere row/ is 0
