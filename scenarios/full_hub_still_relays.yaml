about: >
  The disk of a hub is too full for the values of its shops. It says so, and the shops then push to each other through it.
  The hub still takes deletes, and catches up once it has room.
cluster:
  nodes: hub north south
  config: { disk_size: 400000, tombstone_grace: 1h, placement: [film/=1x1@site=hub] }
  labels: { hub: site=hub }
sites:
  links:
    - north south -> hub rate=100Mbit rtt=20ms
timeline:
  - 30s put north menu tea expect 200
  - 40s put hub film/1 v size=325000 expect 200
  - 50s put hub more v expect 503
  - 51s put north order tea expect 200
  - 52s expect get south order is tea
  - 52s expect get hub order is absent
  - 61s delete hub film/1 expect 200
  - 90s put hub more v expect 200
check:
  - get everywhere order is tea
