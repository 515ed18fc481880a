about: The scrub reads large values one at a time, a new deadline does not write its value again, and expired keys cause no writes.
cluster:
  nodes: a
  config: { disk_size: 100000000, tombstone_grace: 1h }
timeline:
  - 3s put a small v ttl=1s
  - 4s put a film/1..12 size=1000000
  - 5s put a cell/film v size=500000
  - 6s expire a cell/film 1h
check:
  - count a film/ is 12
