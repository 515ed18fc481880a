about: >
  A string is deleted, and its key becomes a hash. A node that copies the data gets the tombstone before the fields. It
  called the key absent.

cluster:
  nodes: a b
  config: { stream_credit: 1, tombstone_grace: 15s }

network: { delay: 20ms }

timeline:
  - 3s delete a k
  - 3100ms put a filler/1..20
  - 3200ms redis a HSET k x 1
  - 4s crash b
  - 4s wipe b
  - 4s restart b
  - 4500ms redis b EXISTS k
  - 4600ms redis b TYPE k
  - 4700ms redis b GET k
