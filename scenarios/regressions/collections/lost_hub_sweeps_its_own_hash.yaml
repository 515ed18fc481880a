about: >
  A hub loses its disk, and a client gives a hash a short life before the shop has called again. The hub cannot know of the
  longer life that the shop has, and sweeps its own fields.

cluster:
  nodes: a b
  config: { tombstone_grace: 4s }

sites:
  links: [b -> a rate=128kbit rtt=400ms]

timeline:
  - 100ms redis b MULTI and HSET login user b and EXPIRE login 90000 and EXEC
  - 5.1s crash a
  - 5.1s wipe a
  - 5.1s restart a
  - 5.1s redis a MULTI and HSET login user a and EXPIRE login 2 and EXEC
