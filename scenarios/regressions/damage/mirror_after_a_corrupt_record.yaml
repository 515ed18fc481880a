about: >
  A mirror was told that a record is unreadable. Its cursor counted the version as received, so it never got the value:
  neither from the same node after the repair, nor from another one.
seed: 1

cluster:
  nodes: a b

timeline:
  - 1s put a k red
  - 2s corrupt a k
  - 2s watch a k
  - 2s watch a ""
  - 2010ms watch b ""
  - 8s watch a k is 1
