about: >
  Three of five members have a confirmed write, and two of them are asked to leave while the others are cut off. Both wait, because
  the next majority could lack the write. Once the network is back, they hand it over and leave.

cluster: { nodes: a b c d e }

timeline:
  - 5s put a price old ack=5 expect 200
  - 6s partition a b c | d e
  - 7s put a price new ack=majority expect 200
  - 8s leave a
  - 8s leave b
  - 12s expect member c a is alive
  - 12s expect member c b is alive
  - 12s heal
  - 20s isolate c
  - 25s expect get d price is new
  - 25s get d price read=majority
  - 30s heal

check:
  - member everywhere a is left
  - member everywhere b is left
  - get everywhere price is new
