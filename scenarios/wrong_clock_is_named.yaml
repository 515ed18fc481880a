about: >
  The clock of c is 14 hours behind from its start. Later it is corrected, and that of b jumps an hour ahead while nobody
  writes. Each node must name the wrong clock and its error, also after its own restart, and nothing after the correction.

cluster:
  nodes: a b c

clocks: { c: { skew: -50400s } }

timeline:
  - 45s  skew c +0s
  - 50s  skew b +3600s
  - 90s  crash a
  - 91s  restart a
  - 135s skew b +0s
  - 175s wait
