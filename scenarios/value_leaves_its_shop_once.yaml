about: A large value crosses the link of its shop once. The hub passes it on to the other shops.
cluster:
  nodes: hub north south east
sites:
  links: [north south east -> hub rate=2Mbit rtt=400ms]
timeline:
  - 60s put north film v size=1000000
