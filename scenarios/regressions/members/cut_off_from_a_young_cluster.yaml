about: >
  Node d is cut off while the cluster is younger than `forget_after`. It must not take the others for nodes that lived
  briefly and forget them. It would garbage-collect a delete that they have not seen, and the key would return.
name: cut_off_from_a_young_cluster
seed: 1

cluster:
  nodes: a b c d
  config: { forget_after: 8s, tombstone_grace: 1s, sync_interval: 1s, gossip_interval: 500ms, stream_credit: 64 }

timeline:
  - 1s  put a k v
  - 2s  put d first yes
  - 3s  isolate d
  - 5s  delete d k
  - repeat 8 every 4s:
      - 17s put a color red
      - 18s crash b
      - 19s restart b
      - 20s put b shape round
  - 52s heal

check:
  - replicas agree within 30s
  - get everywhere k is absent
