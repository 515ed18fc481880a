about: >
  An expired hash keeps its rows while a member is down. After the member's return, the sweep leaves none.

cluster:
  nodes: a b c
  config: { tombstone_grace: 500ms }

timeline:
  - 3s redis a HSET h x 1 y 2 and EXPIRE h 3
  - 4s crash c
  - 12s redis a EXISTS h is 0
  - 12s export a h%00%01h is 2
  - 13s restart c
  - 35s export a h is 0
