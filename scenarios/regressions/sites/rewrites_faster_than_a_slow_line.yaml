about: >
  A shop rewrites a large value a hundred times within a second. Only a few of these versions may wait for its line, and a later
  write must still arrive soon.
seed: 1

cluster:
  nodes: hub shop
sites:
  links:
    - shop -> hub rate=128kbit rtt=600ms

timeline:
  - repeat 100 every 6ms:
    - 60s put shop gauge v{n} size=20000
  - 70s put shop last yes
  - 110s get hub last is yes
