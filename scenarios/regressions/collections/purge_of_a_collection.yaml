about: >
  A prefix delete removes a list with one request for its head. That request has no version to report, and the check of
  replies took its answer for that of another kind of request.

nodes: a b

timeline:
  - 2s redis a RPUSH k/1 x y
  - 2s put a k/2 v
  - 3s purge a k/ is 2

check:
  - redis everywhere EXISTS k/1 is 0
