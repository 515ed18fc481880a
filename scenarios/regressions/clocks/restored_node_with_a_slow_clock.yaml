about: >
  A backup has no hybrid clock. The restored node's wall clock is behind, and its next write must still be later than the versions that it holds.
  Found by seed 19910517 of random-sites.
seed: 19910517

cluster:
  nodes: a b

clocks:
  compared: false
  a: { skew: -28.687s }

timeline:
  - 1.1s put b k1 v1
  - 1.2s backup a
  - 1.2s crash a
  - 1.2s restore a
  - 1.2s restart a
  - 1.2s put a k2 v2
