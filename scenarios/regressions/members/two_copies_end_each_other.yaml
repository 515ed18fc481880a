about: >
  c joins the quorum of an empty cluster, and has only the first of its writes. b ends its copy with the data of c, and under new rules c
  ends its own with that of b. Both may be stale, like any node that has missed a write. Found by shrinking seed 15601048.

cluster:
  nodes: a b c
  config: { stream_credit: 1 }

timeline:
  - 0s isolate b
  - 3s isolate a
  - 4s put a k/1 red
  - 4s put a k/2 red
  - 4s put a k/3 red
  - 5s heal
  - 5s isolate b
  - 5.228s isolate a
  - 7s heal
  - 7s isolate a
  - 7s isolate b on pull
  - 12s list c ""
  - 14s heal
  - 14s isolate a
  - 20s place =1x3
  - 21s crash b
  - 21s restart b
  - 21s crash c
  - 21s restart c
  - 21s crash a
  - 21s restart a
  - 35s read c k/3
  - 40s heal
