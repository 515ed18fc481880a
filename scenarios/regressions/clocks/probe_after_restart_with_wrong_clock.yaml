about: >
  The sweeper restarts with a clock that is two days ahead. Its probe must not stay for that long.
seed: 1
cluster: { nodes: a b, config: { tombstone_grace: 1s } }
clocks: { compared: false }

timeline:
  - 10s redis b HSET session user b and EXPIRE session 90000
  - 11s skew a +48h
  - 20s isolate b
  - 21s crash a
  - 22s restart a
  - 30s heal
  - 35s skew a +0s
  - 36s wait
