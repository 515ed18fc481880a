about: >
  Both clocks are two hours ahead for a moment, and only b garbage-collects two siblings. It must take them back from a. The
  evidence of the later one does not show that the earlier one was deleted.
seed: 1

cluster:
  nodes: a b
  config: { policies: s/=siblings, tombstone_grace: 1s }
clocks: { compared: false }

timeline:
  - 2s   isolate a
  - 2s   put a s/both red ttl=1h
  - 2.1s put b s/both blue ttl=1h
  - 2.2s heal
  - 10s  jump a +7200s
  - 10s  jump b +7200s
  - 10.2s crash a
  - 10.2s jump a -7200s
  - 10.2s jump b -7200s
  - 10.2s restart a
  - 12s wait
