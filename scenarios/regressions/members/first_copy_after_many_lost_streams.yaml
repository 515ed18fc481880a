about: >
  The first streams of a new node are all lost. It refuses writes until one ends, so it must not wait long for its next attempt.
  Found by seed 2 of bad_network in the full world.
seed: 1

cluster:
  nodes: a
  later: b

timeline:
  - 1s    put a k/1..10
  - 2s    drop 1st..12th step a -> b
  - 2s    drop every sync-open a -> b
  - 2s    drop every sync-open b -> a
  - 2s    join b
  - 21s   put b k/11..20
  - 22s   heal

check:
  - count everywhere k/ is 20
