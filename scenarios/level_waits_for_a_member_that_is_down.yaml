about: >
  Two of three nodes are upgraded while the third is down. The cluster level waits for it, so it can come back with the
  earlier release.

cluster:
  nodes: a b c

timeline:
  - 0s downgrade a
  - 0s downgrade b
  - 0s downgrade c
  - 3s crash c
  - 10s upgrade a
  - 11s upgrade b
  - 20s put a k v
  - 40s restart c
  - 50s expect get c k is v
  - 51s upgrade c
