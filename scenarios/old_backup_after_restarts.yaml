about: >
  A node deletes a key and then restarts, so the sequence numbers of the delete belong to a closed origin.
  Closed origins are compared by one hash. Node c returns from a backup that predates the delete, notices that
  its hash differs, and resyncs instead of adopting the hash. The deleted keys stay deleted. Hazards: D16.

cluster:
  nodes: a b c
  config: { sync_interval: 1s, gossip_interval: 500ms, tombstone_grace: 1s }

network: { delay: 1ms..10ms }

timeline:
  - 1s  put a color red
  - 1s  put a k/1..20
  - 2s  snapshot c
  - 3s  delete b color                    # written under the first origin of b
  - 3s  delete b k/1..10
  - 5s  crash b                           # closes this origin
  - 6s  restart b
  - 7s  put b size large                  # written under a new origin
  - 8s  crash a
  - 9s  restart a
  - 10s put a size small
  - 14s crash c
  - 15s restore c
  - 15s restart c
  - 17s put c late yes
  - 20s crash b
  - 22s restart b

check:
  - replicas agree within 30s
  - get everywhere color is absent
  - count everywhere k/ is 10
  - get everywhere size is small
  - get everywhere late is yes
