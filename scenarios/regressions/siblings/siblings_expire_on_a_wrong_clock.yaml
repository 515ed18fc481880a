about: >
  The clock of b is a year ahead for a second, so b garbage-collects all that has a deadline. It must take these versions back
  from a. The evidence of a later sibling does not show that the earlier one was deleted. Found by seed 15102297.

cluster:
  nodes: a b
  config: { probe_interval: 200ms, sync_interval: 2s, tombstone_grace: 1s, policies: s/=siblings cell/c/=counter }
clocks: { compared: false }

timeline:
  - 2s   isolate a
  - 2s   put a s/both red ttl=1h
  - 2s   put a s/deleted red ttl=1h
  - 2s   put a cell/n 1 ttl=1h
  - 2s   put a cell/text red
  - 2s   add a cell/c/n 1 ttl=1h
  - 2.1s put b s/both blue ttl=1h
  - 2.1s delete b s/deleted
  - 2.2s heal
  - 5s   add b cell/n 1
  - 5s   add b cell/c/n 1
  - 5s   expire b cell/text 1h
  - 10s  jump b +31536000s
  - 11s  jump b -31536000s

check:
  - get everywhere s/both is siblings 2
  - get everywhere s/deleted is red
  - get everywhere cell/n is 2
  - get everywhere cell/c/n is 2
  - get everywhere cell/text is red
