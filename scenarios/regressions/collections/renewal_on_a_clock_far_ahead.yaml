about: >
  A node whose clock is two days ahead renews a large value for one day while it is cut off. Its own clock has passed the new
  deadline too, but no other clock has, so it keeps the value, which its peer has dropped meanwhile.
cluster: { nodes: a b, config: { tombstone_grace: 4s } }
clocks: { compared: false }

timeline:
  - 3s skew b +172800s
  - 6s put a login v size=700 ttl=8s
  - 8s isolate b
  - 9s redis b EXPIRE login 90100
  - 70s heal
  - 75s skew b +0s
