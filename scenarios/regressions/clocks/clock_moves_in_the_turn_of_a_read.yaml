about: >
  In one turn, a push moves the clock of a node past a deadline, and a forwarded read finds the set gone. MERGE judged
  by the stored clock.

cluster:
  nodes: a b
  labels: { a: site=x }
  config: { placement: ["h/=1@site=x"] }
clocks: { compared: false }

timeline:
  - 3s put a color red
  - 5s redis a SADD h/1 x and EXPIRE h/1 6
  - 6s pause a
  - 6s skew b +20s
  - 6010ms put b color blue
  - 6100ms redis b PERSIST h/1 is 0
  - 6200ms resume a
