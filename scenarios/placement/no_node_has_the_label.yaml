about: >
  The label of a rule is misspelt on all nodes, and corrected later. No data is dropped.

cluster:
  nodes: a b
  config:
    placement: =2@site=x
    labels: { site: x }

workload: { keys: 24, rate: 10/s }

timeline:
  - 4s put a k/1..20
  - 5s place =2@site=xx
  - 5s crash a
  - 5s restart a
  - 6s crash b
  - 6s restart b
  - 16s place =2@site=x

check:
  - count everywhere k/ is 20
