about: >
  Two ships call in turn, and at first the hub restarts in each round. The hub must remember what each has confirmed, and the ships
  must remove tombstones, old edits and the remains of an expired set on its word. It must sweep that set although a ship has the first name.

cluster: { nodes: hub aurora south, config: { tombstone_grace: 10s, sync_interval: 30s, policies: log=history } }
sites: { links: [aurora south -> hub rtt=50ms] }

timeline:
  - 70s partition hub | aurora | south
  - 71s put hub order/1..3
  - 72s delete hub order/1..3
  - 72s redis hub SADD order/open a b and EXPIRE order/open 5
  - 73s put hub log one
  - 74s put hub log two
  - repeat 3 every 240s:
      - 100s partition hub aurora | south
      - 200s partition hub | aurora | south
      - 210s crash hub
      - 211s restart hub
      - 220s partition hub south | aurora
      - 320s partition hub | aurora | south
  - 815s expect event everywhere history-truncated is found
  - repeat 6 every 240s:
      - 820s partition hub aurora | south
      - 940s partition hub south | aurora
  - 2260s export aurora order/ is 0
  - 2261s export south order/ is 0
  - 2262s wait
