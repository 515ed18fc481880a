about: >
  An import with more gaps than `seen` has room for comes before the first placement rules, so its versions keep
  their dots.

cluster:
  nodes: a b c
  later: d
  capacity: { d: 64 }

timeline:
  - 3s import-sparse a row/ 400
  - 5s place =2x1
  - 6s crash a
  - 6s restart a
  - 7s crash b
  - 7s restart b
  - 8s crash c
  - 8s restart c
  - 9s join d

check:
  - count everywhere row/ is 400
