about: >
  A removed member returns with a job. The others have used up the evidence of that queue, and retired its origin.
  Nobody has deleted the job, so it must not be orphaned.
seed: 1

cluster:
  nodes: a b c
  config: { tombstone_grace: 200ms, stream_credit: 4000 }

timeline:
  - 3s put b filler first
  - 4s isolate b
  - 9s redis b RPUSH jobs lone
  - 10s crash b
  - 14s remove b
  - repeat 10 every 100ms:
    - 15s redis a RPUSH jobs j j j j j j j j j j j j j j j j j j j j j j j j j j j j j j j j j j j j j j j j and DEL jobs
  - repeat 5 every 1s:
    - 17s crash a
    - 17s restart a
    - 17.9s put a filler v{n}
  - 42s restart b
  - 42s heal
  - 55s redis a LRANGE jobs 0 -1 is lone
