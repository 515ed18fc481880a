about: >
  Right clocks have a resolution of 100 ms, so separated nodes write one key with the same timestamp, values as well as deletes.
  All nodes choose the same winner, and keep it after restarts.

cluster:
  nodes: a b c

network: { delay: 1ms..5ms }
clocks:  { granularity: 100ms }

timeline:
  - 2s    partition a | b | c
  - 3s    put a color red
  - 3s    put b color green
  - 3s    put c color blue
  - 3s    put a shape round
  - 3s    delete b shape
  - 3s    put c shape square
  - 4s    put a t/1..20
  - 4s    put b t/1..20
  - 4s    put c t/1..20
  - 5s    crash a                 # the oldest author is down while the others sync
  - 6s    heal
  - 10s   restart a
  - 14s   crash b
  - 15s   restart b

check:
  - replicas agree within 20s
  - count everywhere t/ is 20
  - get everywhere color is found
  - get everywhere shape is absent    # a delete wins over a value with the same timestamp
