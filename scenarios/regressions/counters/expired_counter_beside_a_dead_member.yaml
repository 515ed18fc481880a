about: >
  Node c leaves unnoticed, and a restarts. Node b still knows that a counter is stable twice, and removes it when it expires.
  Node a kept it, and sent it to b in every sync session.
seed: 1

cluster:
  nodes: a b c
  config: { tombstone_grace: 1s }

timeline:
  - 2s add a cell/hits 1
  - 2.1s expire a cell/hits 12s
  - 9s isolate c
  - 9s leave c
  - 10s crash a
  - 11s restart a
  - 20s put a k red
