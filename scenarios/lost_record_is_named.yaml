about: >
  The only copy of a value is damaged before any peer has it. Each node must name the member with the lost record, also a
  node that has restarted since, and none once the key is written again.

cluster:
  nodes: a b c

timeline:
  - 3s   isolate b
  - 4s   put b color red
  - 5s   corrupt b color
  - 6s   get b color
  - 7s   heal
  - 50s  crash a
  - 51s  restart a
  - 95s  put b color blue
  - 130s wait

check:
  - get everywhere color is blue
