about: >
  A counter has expired on a, which collects it and counts again. On the clock of b, the old deadline still lies ahead. When b joins
  the two versions, that deadline must not come to cover the new increment. From level 10 on, a would go by the clock of b.
seed: 1

cluster:
  nodes: a b
  config: { probe_interval: 200ms, tombstone_grace: 1s }
clocks:
  b: { skew: -200s }
timeline:
  - 0s downgrade b 9
  - 1s add b cell/n 1 ttl=80s
  - 8s add a cell/n 2
  - 90s expect get a cell/n is 2
  - 90s expect get b cell/n is 2
  - 92s heal
