about: >
  A metered shop does not notice that it is cut off, while the others call it down and push nothing to it. Its hubs hear of its return
  from a third node. They must still make it pull at once. From seed 20270106000 of random-sites.

seed: 20270106000

cluster:
  nodes: hub spare north south
  config: { tombstone_grace: 120s }

sites:
  links:
    - hub <-> spare
    - north <-> hub rate=2000kbit rtt=2ms
    - north <-> spare rate=2000kbit rtt=2ms
    - south <-> hub rate=100000kbit rtt=30ms
    - south <-> spare rate=100000kbit rtt=30ms
  metered: north

timeline:
  - 105.03s isolate north
  - 105.04s put south color red
  - 145.05s put north size large
  - 150.05s delete south shape
  - 150.06s heal
