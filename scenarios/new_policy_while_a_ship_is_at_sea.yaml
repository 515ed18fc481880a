about: >
  The hub and a shop get a policy for an empty prefix while the ship is at sea. They keep the former rules, so the ship still exchanges
  all keys when it calls with its old file. Only values for the prefix wait. Once the ship has the new file, too, all take the policy.

cluster:
  nodes: hub shop ship
  config:
    rules_wait: true

sites:
  links:
    - shop ship -> hub rate=512kbit rtt=300ms

timeline:
  - 60s isolate ship
  - 70s configure hub policies cart/=siblings
  - 70s configure shop policies cart/=siblings
  - 71s crash hub
  - 72s restart hub
  - 80s crash shop
  - 81s restart shop
  - 110s put hub price/tea 3
  - 111s put ship log/1 arrived
  - 112s put shop cart/ann tea expect 503
  - 113s read shop price/none is absent
  - 120s heal
  - 180s get ship price/tea is 3
  - 180s get shop log/1 is arrived
  - 181s configure ship policies cart/=siblings
  - 182s crash ship
  - 183s restart ship
  - 240s expect event hub rules-due is found
  - 241s put shop cart/ann tea ack=3 expect 200

check:
  - get everywhere cart/ann is tea
