about: >
  A hub loses its disk, starts as a new cluster, and so at the highest level. A ship of the last release is at sea. The shop must not
  follow the hub to that level, the hub must come down while it is empty, and the ship must still be able to return.

cluster: { nodes: hub shop ship }
sites: { links: [shop ship -> hub rtt=50ms] }

timeline:
  - 0s configure hub seed_nodes ""
  - 0s downgrade hub
  - 0s downgrade ship
  - 70s put shop price 12 ack=3 expect 200
  - 72s isolate ship
  - 74s upgrade hub
  - 90s crash hub
  - 90s wipe hub
  - 91s isolate hub
  - 91s restart hub
  - 120s heal
  - 120s isolate ship
  - 200s get hub price is 12
  - 200s expect event hub level-lowered is found
  - 201s heal
  - 280s put hub price 14 ack=3 expect 200
  - 300s wait
