about: >
  Two nodes start from a backup of format 3, whose counters are from below cluster level 3. They convert it, and count on
  while they are apart.

cluster:
  nodes: a
  later: x y
  config:
    policies: >
      counter/=counter siblings/=siblings fail/=history:fail prefer-local/=history:prefer-local
      prefer-network/=history:prefer-network local-over-network/=history:local-over-network
      network-over-local/=history:network-over-local

timeline:
  - 1s open-recorded 3 x y
  - 8s expect get y counter/1 is 1
  - 9s partition a | x | y
  - 10s add x counter/1 10
  - 10s add y counter/1 100
  - 11s heal
  - 25s expect get x counter/1 is 111
  - 25s expect get y counter/1 is 111
  - 25s expect get y siblings/deleted/1 is absent
  - 26s wait
