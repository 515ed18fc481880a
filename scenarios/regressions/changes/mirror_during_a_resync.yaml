about: >
  A resync removed a deleted value, and wrote nothing to the change log. Until the next stream had ended, the node told a
  mirror with that value that it was current.
seed: 1

cluster:
  nodes: a b
  config: { tombstone_grace: 1s }

timeline:
  - 1s put a k red
  - 1s put a other yes
  - 2s snapshot b
  - 3s delete a k
  - 8s crash b
  - 8s restore b
  - 8s set delay 300ms
  - 9s restart b
  - repeat 60 every 100ms:
      - 9100ms watch b ""
