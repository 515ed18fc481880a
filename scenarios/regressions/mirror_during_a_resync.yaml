about: >
  A resync removed a sibling that the peer had replaced, and wrote nothing to the change log. Until the new value arrived,
  the node told a mirror that it was current, although the mirror had a value that the node no longer had.
seed: 1

cluster:
  nodes: a b
  config: { policies: k=siblings, tombstone_grace: 1s }

timeline:
  - 1s put a k red
  - 1s put a other yes
  - 2s backup b
  - 3s get a k
  - 3100ms put a k blue saw=last
  - 3100ms delete a other
  - 8s crash b
  - 8s restore b
  - 8s set delay 300ms
  - 9s restart b
  - repeat 60 every 100ms:
      - 9100ms watch b ""
