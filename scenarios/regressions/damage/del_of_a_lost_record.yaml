about: >
  The only copy of a value becomes corrupt. Reads give an error, and DEL ends that.

cluster: { nodes: a }

timeline:
  - 2s redis a SET k v
  - 3s corrupt a k
  - 5s redis a DEL k is 1

check:
  - get everywhere k is absent
