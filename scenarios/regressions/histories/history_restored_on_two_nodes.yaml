about: >
  Two nodes restored from old backups meet each other first. A collected delete stays deleted, and all nodes converge.
cluster: { nodes: a b c, config: { tombstone_grace: 2s, policies: k=history } }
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
check:
  - get everywhere k is absent
