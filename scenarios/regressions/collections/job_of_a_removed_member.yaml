about: >
  A removed member returns with a job that only it has. Its queue has used up its evidence, and its origin is retired.

seed: 1

cluster:
  nodes: a b
  config: { tombstone_grace: 1s, stream_credit: 100000 }

timeline:
  - 3s isolate b
  - 6s redis b RPUSH jobs lone is 1
  - 7s crash b
  - 9s remove b
  - repeat 10 every 300ms:
    - 10s redis a RPUSH jobs j j j j j j j j j j j j j j j j j j j j j j j j j j j j j j j j j j j j j j j j and DEL jobs
  - repeat 5 every 2s:
    - 18s crash a
    - 18200ms restart a
    - 19s put a filler f{n}
  - 40s restart b
  - 41s heal
  - 55s redis a LPOP jobs is lone
