about: >
  A hub that can dial no shop starts from its backup, and later with an empty disk. Each time the shops take it back, and return
  what it has lost.

cluster:
  nodes: hub north south

sites:
  links:
    - north south -> hub rtt=30ms
  private: north south

timeline:
  - 10s put hub menu soup ack=3 expect 200
  - 11s backup hub
  - 70s crash hub
  - 71s restore hub
  - 72s put north order/1 tea
  - 80s restart hub
  - 110s expect get south order/1 is tea
  - 120s crash hub
  - 121s wipe hub
  - 122s restart hub
  - 150s put south order/2 rice ack=3 expect 200

check:
  - get everywhere menu is soup
  - count everywhere order/ is 2
