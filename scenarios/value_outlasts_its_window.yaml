about: A value needs several of the minutes in which a ship is online. Each one continues where the last one has ended.
cluster:
  nodes: hub ship
sites:
  links: [ship -> hub rate=64kbit rtt=700ms online=1m/3m]
timeline:
  - 100s put ship film v size=900000
