about: >
  After a change of the rules, the new owner of a partition began to serve it with no data. It took the replica of the old
  owner for another empty one, because the copies of neither counted yet.
seed: 1

cluster:
  nodes: a b
  labels: { a: site=x, b: site=y }
  config: { suspect_timeout: 10s }

timeline:
  - 0s place =1x1@site=y
  - 1s put a k red
  - 5s place =2x1@site=x
  - 6s set delay 600ms                    # a hears of the replica of b long before it learns what b holds
  - 6s crash a
  - 6s restart a
  - 6s crash b
  - 6s restart b
  - 7600ms read a k is red
