about: >
  The hub loses its disk during the upgrade of a fleet. The last step reads at a node that the end of the faults upgrades, and
  must still get its answer.

cluster: { nodes: h n s }
sites: { links: [n s -> h rtt=100ms] }

timeline:
  - 0s configure h seed_nodes ""
  - 0s downgrade h
  - 0s downgrade n
  - 0s downgrade s
  - 10s put n k/1..5
  - 12s upgrade h
  - 20s crash h
  - 21s wipe h
  - 25s isolate h
  - 25s restart h
  - 30s heal
  - 60s expect event h level-lowered is found
  - 60s expect count h k/ is 5
  - 61s put s x y
  - 65s get n x is y
check: [count everywhere k/ is 5]
