about: >
  Two of three clocks are decades ahead and are corrected one after the other. Nodes keep versions from that
  time as they are and do not write them again. A client that read such a version can overwrite it, and a
  delete from that time holds. One node dies before its clock is corrected. Hazards: K15, D11, D13.

cluster:
  nodes: a b c
  config: { sync_interval: 1s, gossip_interval: 500ms, tombstone_grace: 1s }

network: { delay: 1ms..10ms }

clocks: { compared: false }

timeline:
  - 1s  put a first yes
  - 2s  jump b +1576800000s
  - 2s  jump c +1576800000s
  - 3s  put b l far                       # replicated to c
  - 3s  put c gone far
  - 4s  put b only far
  - 5s  delete b gone                     # deletes a key that c wrote
  - 6s  jump b -1576800000s
  - 7s  put b l now                       # overwrites a value with a far timestamp
  - 8s  crash c
  - 9s  jump c -1576800000s
  - 10s restart c
  - 12s put c l later
  - 12s put a only here
  - 14s delete c only
  - 15s isolate b                         # its clock is correct by now
  - 16s put b p/1..9
  - 16s put b x early
  - 17s put a x late                      # concurrent with the write of b
  - 18s heal
  - 20s put a last yes

check:
  - replicas agree within 30s
  - get everywhere first is yes
  - get everywhere l is later
  - get everywhere gone is absent
  - get everywhere only is absent
  - get everywhere x is late
  - get everywhere last is yes
