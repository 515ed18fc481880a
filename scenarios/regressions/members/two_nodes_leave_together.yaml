about: >
  Two nodes had writes that the third one lacked, and were told to leave in the same millisecond. Each took the other's copy
  as a reason to go, and the writes were lost.
name: two_nodes_leave_together

cluster:
  nodes: a b c

timeline:
  - 2s isolate a
  - 2.5s put b left/1..5
  - 2.5s put c right/1..5
  - 4s leave b
  - 4s leave c
  - 8s heal

check:
  - replicas agree within 20s
  - get a left/5 is found
  - get a right/5 is found
