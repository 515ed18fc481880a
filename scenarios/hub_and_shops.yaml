about: >
  Two shops behind routers with the same private address can only dial their two hubs. Writes and their confirmations get
  from shop to shop, also after one hub is lost for good.

cluster:
  nodes: hub spare north south

sites:
  links:
    - hub <-> spare
    - north south -> hub spare rate=512kbit rtt=300ms
  private: north south
  away: hub

timeline:
  - 60s put north order/1 tea size=20000 ack=4 expect 200
  - 65s expect get south order/1 is found
  - 70s crash hub
  - 100s put south order/2 rice ack=majority expect 200
  - 105s get north order/2 read=majority
  - 106s expect get north order/2 is rice

check:
  - count everywhere order/ is 2
