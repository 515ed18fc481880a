about: >
  The only copy of an overwrite is in quarantine. c catches up from that node, and so claims the earlier value without holding
  it. A mirror begins at c and moves to b, which has always had that value. It must start over once the value has returned.

cluster:
  nodes: a b c

timeline:
  - 1.5s isolate c
  - 2s put a k red
  - 3s isolate a
  - 3.1s put a k blue
  - 3.3s corrupt a k
  - 3.4s crash a
  - 3.5s restart a
  - 3.6s get a k
  - 4s heal
  - 4s isolate b
  - 10s watch c k
  - 12s heal
  - 60s watch b k
