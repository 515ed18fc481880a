about: >
  A full disk makes a collect early. Its peer must follow soon, or their sync sessions find the same garbage for a quarter of an hour.
  From seed 19400005 of random-costs.

cluster:
  nodes: a b
  config: { disk_size: 100000, tombstone_grace: 1h }

timeline:
  - 4s put a old v ttl=1s
  - 6s put a fill/1..13 size=5000
  - 7s isolate b
  - 8s put a more/1..3 size=5000
  - 8.1s heal
  - 9s crash b
  - 9.1s restart b
  - 10s crash b
  - 10.1s restart b
  - 11s crash b
  - 11.1s restart b
  - 12s crash b
  - 12.1s restart b
  - 13s delete a fill/1..13
