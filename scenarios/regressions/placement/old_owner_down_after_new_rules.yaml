about: >
  After a change of the rules, the only node with the data went down before its copies counted. The new owner began to serve
  an empty replica, and said that the key was absent.
seed: 1

cluster:
  nodes: a b

timeline:
  - 0s place =1x1
  - 1s put a k red
  - 5s place =2x1
  - 6s crash a
  - 6s restart a
  - 6s crash b
  - 6s restart b
  - 6010ms crash b
  - 20s read a k is unavailable
  - 40s restart b
  - 50s read a k is red
