about: >
  A node that is far ahead counts a new deadline by the clock of its peer, and hides the value by its own. The judge must accept
  that. Found by seed 8300557.
seed: 8300557

cluster:
  nodes: [a, b]
  config:
    tombstone_grace: 4s
clocks: { compared: false }

timeline:
  - 3s skew b +172800s
  - 6s put a login v size=700 ttl=8s
  - 6.797s apply b put login x701 if=absent
  - 8s isolate b
  - 9s redis b EXPIRE login 90100
  - 70s heal
  - 70.048s watch b ""
  - 70.09s watch b ""
  - 70.114s get b login
  - 73.284s list a "" limit=1 reverse
  - 73.304s get a login read=majority
  - 73.471s get a login read=majority
  - 75s skew b +0s
