about: >
  Two wiped nodes found a partition anew, and then meet its last replica. The hub is to hand it off, but must first finish its copy,
  because the new owner behind it reads only from the hub.
seed: 1

cluster:
  nodes: [hub, north, east]

sites:
  links:
    - north <-> hub rate=64kbit rtt=1.8s
    - east <-> hub rate=100000kbit rtt=1.8s

timeline:
  - 0s place =2x2
  - 135s put north v1.1/147 v1
  - 136s crash hub
  - 136s wipe hub
  - 136s crash north
  - 136s wipe north
