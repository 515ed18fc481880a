about: >
  A resync removed a sibling that the peer had replaced. Until the new value arrived, the node said that the key was absent,
  although it had a value all the time.
seed: 1

cluster:
  nodes: a b
  config: { policies: k=siblings, tombstone_grace: 1s }

timeline:
  - 1s put a k red
  - 1s put a other yes
  - 2s snapshot b
  - 3s get a k
  - 3100ms put a k blue saw=last
  - 3100ms delete a other
  - 8s crash b
  - 8s restore b
  - 8s set delay 300ms
  - 9s isolate b on pull
  - 9s restart b
  - 20s read b k is unavailable
  - 20s list b "" is unavailable
  - 21s heal
  - 30s read b k is blue
  - 30s read b other is absent
