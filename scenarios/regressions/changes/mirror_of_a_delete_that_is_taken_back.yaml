about: >
  Node b has collected the delete of a history, and shows a late branch until it takes that delete back. A mirror that had moved
  on to another node kept the value of that branch for good. Found by seed 8351208.
seed: 8351208

cluster:
  nodes: [a, b, c]
  config:
    tombstone_grace: 200ms
    policies: doc=history:prefer-network

timeline:
  - 3s put a doc first ack=3
  - 4s isolate c
  - 5.956s crash c
  - 5.956s remove c
  - 6.256s isolate c
  - 6.256s restart c
  - 7.3s remove c
  - 8.3s delete a doc
  - 8.4s pause a
  - 9.2s put c doc mine
  - 9.3s heal
  - 9.333s crash a
  - 9.333s restart a
  - 9.337s watch b "" limit=1
  - 9.376s watch b ""
  - 9.515s get b doc
