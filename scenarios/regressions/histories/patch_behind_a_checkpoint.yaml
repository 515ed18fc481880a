about: >
  A patch that is concurrent with a checkpoint waits in a slow stream, while all members have already seen the checkpoint. The
  transactions below both must stay until it has arrived.
seed: 1

cluster:
  nodes: a b
  config:
    probe_interval: 200ms
    suspect_timeout: 1s
    catchup_interval: 1s
    sync_interval: 120s
    tombstone_grace: 200ms
    stream_credit: 1
    policies: log/=history:prefer-local

network: { delay: 30ms..40ms }

timeline:
  - 2s  put a log/k old.
  - 4s  put b log/k ld offset=4
  - 31s partition a | b
  - 35s put b other/1..60
  - 36s put b log/k BB offset=2
  - 36s put a log/k full
  - 37s crash b
  - 38s restart b
  - 40s heal
  - 55s expect get a log/k is olBBld

check:
  - get everywhere log/k is olBBld
