about: >
  Frozen clocks produce many values with equal timestamps, and members vote on them. Partitions, crashes
  before and during a vote, restarts that lose the order of arrival, and later writes interfere. Without a
  vote the total order decides, the same on all nodes. A vote may confirm the other value once, and its result
  is never voted on again. Hazards: K26, K33, M04, D9, D14.

cluster:
  nodes: a b c d

network: { delay: 1ms..20ms, loss: 2%, duplicate: 2% }

clocks: { compared: false }

timeline:
  - 1s     freeze a
  - 1s     freeze b
  - 1s     freeze c
  - 1s     freeze d
  - 2s     partition a b | c d
  - 3s     put a k/1..8             # both sides write values with the same timestamp
  - 3s     put c k/1..8
  - 3s     put b two blue
  - 3s     put d two green
  - 3500ms crash c                  # one writer of each pair cannot start a vote
  - 5s     heal
  - 7s     restart c
  - 10s    partition a | b | c d
  - 11s    put a m/1..8
  - 11s    put b m/1..8
  - 11s    put d m/1..8             # three values with the same timestamp
  - 12s    heal
  - 12300ms crash a                 # during a vote
  - 12500ms put b m/3 later
  - 12500ms delete b m/4            # later writes overtake the votes
  - 15s    restart a
  - 20s    partition a b | c d
  - 21s    put a r/1..4
  - 21s    put d r/1..4
  - 22s    crash a                  # all nodes lose the order of arrival
  - 22s    crash b
  - 22s    crash c
  - 22s    crash d
  - 23s    restart a
  - 23s    restart b
  - 23s    restart c
  - 23s    restart d
  - 24s    heal
  - 30s    thaw a
  - 30s    thaw b
  - 30s    thaw c
  - 30s    thaw d

check:
  - replicas agree within 20s
  - count everywhere k/ is 8
  - count everywhere m/ is 7
  - get everywhere m/3 is later
  - get everywhere m/4 is absent
  - count everywhere r/ is 4
