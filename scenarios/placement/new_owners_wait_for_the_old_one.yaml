about: >
  The rules change while the only node with the data is down. The two new owners must not serve their empty replicas.
seed: 1

cluster:
  nodes: a b c
  labels: { a: site=x, b: site=x, c: site=y }

timeline:
  - 0s place =1x1@site=y
  - 1s put a k red
  - 5s crash c
  - 5s place =2x2@site=x
  - 6s crash a
  - 6s restart a
  - 6s crash b
  - 6s restart b
  - 20s read a k is unavailable
  - 30s restart c
  - 40s read a k is red
