about: >
  The ship has the file of a first change, and is at sea when the hub takes that change and gets a second one. The hub did not
  wait for a member with other rules than its own, and so locked the ship out.

cluster:
  nodes: hub ship
  config: { rules_wait: true }
sites: { links: [ship -> hub rtt=300ms] }

timeline:
  - 31s configure ship policies cart/=siblings
  - 32s crash ship
  - 33s restart ship
  - 50s isolate ship
  - 51s configure hub policies cart/=siblings
  - 52s crash hub
  - 53s restart hub
  - 70s put hub cart/ann tea expect 200
  - 71s configure hub policies cart/=siblings,hits/=counter
  - 72s crash hub
  - 73s restart hub
  - 90s put hub hits/home 1 expect 503
  - 91s heal
  - 180s get ship cart/ann is tea
  - 181s put hub hits/home 1 expect 503
