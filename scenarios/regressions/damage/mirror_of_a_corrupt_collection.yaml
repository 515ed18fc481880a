about: >
  The tombstone of a collection is corrupt. A mirror may call the key unreadable, and the checks must accept that. Found by seed
  8021345.
seed: 8021345

cluster:
  nodes: [a, b]
  config:
    tombstone_grace: 1s
    stream_credit: 1

timeline:
  - 900ms redis b HSET k z v7
  - 910ms isolate a
  - 920ms redis a HSET k x v13
  - 920ms delete a k
  - 938ms cut b -> a
  - 1s corrupt a
  - 1.417s heal
  - 1.427s watch a "" limit=1
  - 1.472s watch a ""
  - 1.639s list a ""
