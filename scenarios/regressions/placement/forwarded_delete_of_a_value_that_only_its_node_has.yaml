about: >
  One DEL names a string and a hash. Node c has the string but not the hash, so another node runs the command. That one has not received
  the string yet. It must wait for it, or the delete leaves a value that the client may just have read.
seed: 5

cluster: { nodes: a b c d, config: { tombstone_grace: 4s, placement: [=2x3] } }
sites: { links: [a b c d <-> a b c d] }

timeline:
  - 0s crash a
  - 0s restart a
  - 1s redis b HSET login/1h user b and EXPIRE login/1h 8
  - 10.7s isolate d
  - 15.7s put d login/3s v1
  - 15.7s redis d HSET login/3h user d
  - 15.7s heal
  - 16.6s redis c DEL login/3h login/3s
