about: >
  One node restarts with other placement rules, and exchanges no data with the others. Each node must name the members
  whose rules differ from its own, and none once all have the same.

cluster:
  nodes: a b c
  config: { placement: =2x2 }

timeline:
  - 3s   put a color red
  - 5s   place =4x2
  - 6s   crash c
  - 6s   restart c
  - 50s  crash a
  - 50s  restart a
  - 51s  crash b
  - 51s  restart b
  - 95s  wait

check:
  - get everywhere color is red
