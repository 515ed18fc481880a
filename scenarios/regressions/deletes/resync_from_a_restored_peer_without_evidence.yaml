about: >
  Two keys are deleted without evidence. Node b returns from a backup, removes them in its resync, and writes them anew. Node a
  returns with the old values and resyncs from b, which then loses its disk. Node c must not get the deleted values back.
seed: 2007222

cluster:
  nodes: a b c
  config: { old_deletes: true, tombstone_grace: 200ms }

network: { delay: 20ms..21ms }

timeline:
  - 2s put b k/1 k/1@2s@b
  - 2s put b k/2 k/2@2s@b
  - 2.2629s snapshot b
  - 3s snapshot a
  - 4s delete c k/1
  - 4s delete c k/2
  - 9.764s crash b
  - 9.764s restore b
  - 9.764s restart b
  - 10s crash c
  - 10s crash a
  - 10s restore a
  - 11s delete b k/1
  - 11.344s put b k/2 new
  - 15.344s isolate a on pull
  - 15.344s restart a
  - 17.344s crash b
  - 17.344s wipe b
  - 18.344s heal
