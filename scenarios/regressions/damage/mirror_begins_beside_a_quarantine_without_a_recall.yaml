about: >
  Like mirror_begins_beside_a_quarantine, but a knows that b has the earlier value, and recalls no cursors. The cursor itself
  must name the version in quarantine.

cluster:
  nodes: a b

timeline:
  - 2s put a k red
  - 3s isolate a
  - 3.1s put a k blue
  - 3.3s corrupt a k
  - 3.6s get a k
  - 3.8s watch a k
  - 5s watch b k
  - 20s watch b k
  - 30s heal
