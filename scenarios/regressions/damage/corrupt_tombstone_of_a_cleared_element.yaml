about: >
  The only tombstone of an element is corrupt, so a peer brings the element back. The checks must not wait for another tombstone.
  Found by seed 8502733.
seed: 1002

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
  - 1s corrupt a
