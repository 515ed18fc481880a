about: >
  Three nodes use more than two thirds of the room that they have for data. Two could not hold it all, so the third one stays and
  moves nothing. Once keys are deleted, it leaves.

cluster:
  nodes: a b c
  config: { placement: =16x2, disk_size: 1000000, tombstone_grace: 1s }

timeline:
  - 10s put a k/1..140 size=5000
  - 20s leave c
  - 25s expect event c leave-cancelled is 1
  - 25s put a order v expect 200
  - 26s delete a k/1..100
  - 40s join c
  - 41s leave c
  - 70s expect event a member-left is found

check:
  - count everywhere k/ is 40
