about: >
  A clock that is 27 s slow shows a time before the start of the run. A value with a lifetime of 7 s is
  therefore still served after 2 s. The check limited the lag of a clock to the duration of the run and
  reported an expired value.
name: expiry_with_slow_clock
seed: 14124

cluster:
  nodes: [a, b]

clocks:
  compared: false
  b: { skew: -27s, granularity: 100ms }

timeline:
  - 1.7s put b k v ttl=7s
  - 3.7s get b k
  - 3.7s expect get b k is v
  - 9.2s expect get b k is absent
