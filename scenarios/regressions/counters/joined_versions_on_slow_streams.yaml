about: >
  Concurrent increments of several keys are joined by a garbage collection shortly before the replicas are compared.
  The disks are slow and a step of a stream carries one entry, so fetching the joined versions takes seconds.

cluster:
  nodes: a b c
  config: { tombstone_grace: 6s, sync_interval: 2s, catchup_interval: 150ms, stream_credit: 1 }

network: { delay: 30ms..40ms }
disks: { persist: 100ms..230ms }

timeline:
  - 10s partition a | b c
  - 11s add a cell/0 1 ttl=2s
  - 11s add b cell/0 2 ttl=2s
  - 11s add a cell/1 1 ttl=2s
  - 11s add b cell/1 2 ttl=2s
  - 11s add a cell/2 1 ttl=2s
  - 11s add b cell/2 2 ttl=2s
  - 11s add a cell/3 1 ttl=2s
  - 11s add b cell/3 2 ttl=2s
  - 12s heal
