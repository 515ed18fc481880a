about: >
  A ship has two nodes, and only the bridge has an uplink, for one minute in five. Writes of the galley and of the port reach
  each other through it. The ship's nodes must see each other as alive throughout; the port need not while the ship is offline.

cluster:
  nodes: port bridge galley

sites: { links: [bridge <-> galley, bridge -> port rate=256kbit rtt=600ms online=1m/5m] }

timeline:
  - 2m put galley order flour
  - 2m put port berth 7
  - 3m expect get port order is absent
  - 8m wait

check:
  - get everywhere order is flour
  - get everywhere berth is 7
