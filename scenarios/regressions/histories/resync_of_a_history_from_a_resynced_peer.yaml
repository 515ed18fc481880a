about: >
  Two nodes return from backups with a history that was deleted since. Node b resyncs from c, which has only just removed that
  history. It must stay deleted. Found by seed 8751997.
seed: 8751997

cluster:
  nodes: [a, b, c]
  config:
    tombstone_grace: 2s
    policies: k=history:fail

timeline:
  - 3s put b k old
  - 5s backup b
  - 5s backup c
  - 6s delete a k
  - 15s crash b
  - 15s crash c
  - 16s restore b
  - 16s restore c
  - 16s partition a | b c
  - 17s restart b
  - 17s restart c
  - 30s heal
