about: >
  A patch that is concurrent with a checkpoint waits in a slow stream, while all members have already seen the checkpoint. The
  transactions below both must stay until it has arrived, because no sync session brings them back.
seed: 1

cluster:
  nodes: a b
  config:
    tombstone_grace: 200ms
    stream_credit: 1
    policies: log/=history:local-over-network
network: { delay: 30ms..40ms }

timeline:
  - 2s  put a log/k old.
  - 4s  put b log/k ld offset=4
  - 31s partition a | b
  - 35s put b other/1..60
  - 36s put b log/k BB offset=2
  - 36s put a log/k full
  - 36.5s put b later/1..60
  - 37s crash b
  - 38s restart b
  - 40s heal
  - 40s drop 1st..500th sync-open a -> b
  - 40s drop 1st..500th sync-open b -> a
  - 55s get a log/k is fuBB
  - 56s heal
