about: >
  With placement rules, two nodes are told to leave in the same millisecond, while the third one lacks their writes. They leave only
  once it has them.
name: holders_leave_together

cluster:
  nodes: a b c
  config:
    placement: k/=4x1

timeline:
  - 6s put a k/1..40
  - 7s isolate a
  - 7.5s put b everywhere/1..5
  - 8s leave b
  - 8s leave c
  - 10s heal

check:
  - replicas agree within 30s
  - get a k/1 is found
  - get a k/40 is found
  - get a everywhere/5 is found
