about: >
  A new node wants to read four partitions from one other node, and waits for the check of that link. Meanwhile it begins to
  serve them itself. It must still read all four.
seed: 1

cluster:
  nodes: a b c
  later: d
  config: { probe_interval: 200ms, suspect_timeout: 2s, catchup_interval: 1s }
timeline:
  - 0s place =4x4
  - 2s put a k/1..12
  - 4s cut b -> d
  - 4s join d
  - 4400ms put d w/1..4
  - 4410ms watch d k/
  - 4420ms list d k/
  - 8s heal
