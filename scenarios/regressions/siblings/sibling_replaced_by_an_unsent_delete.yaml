about: >
  The only holder of a key sends its writes to nobody. A delete replaces red, and a later write need not name red again, although
  its token has it. The checks must know this from the reply to the delete. Found by seed 15312600.

cluster:
  nodes: a
  config: { tombstone_grace: 1s, policies: k=siblings }

timeline:
  - 1s   put a k red
  - 1.5s crash a
  - 2s   restart a
  - 3s   get a k
  - 4s   delete a k
  - 4.1s put a k blue ttl=8s
  - 5s   delete a other
  - 12.11s put a k green saw=last

check:
  - get a k is green
