about: >
  As mirror_of_a_lost_overwrite, but other changes fill the first page before the earlier value returns.

cluster:
  nodes: a b

timeline:
  - 2s put a k red
  - 3s isolate a
  - 3.1s put a k blue
  - 3.2s watch a k limit=1
  - 3.3s corrupt a k
  - 3.4s crash a
  - 3.5s restart a
  - 3.6s get a k
  - 3.7s put a k2 green
  - 3.7s put a k3 green
  - 4s heal
  - 30s watch a k limit=1
