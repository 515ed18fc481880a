about: >
  A clock that is eleven months ahead writes a key. Later writes of this key get later timestamps, so their timestamps are
  far ahead, too. A time to live counted from the timestamp, and the value stayed for eleven months. It now counts from the
  clock of the node that accepts the write.
name: "ttl_after_a_clock_far_ahead"
seed: 1

cluster:
  nodes: [a, b, c]
clocks: { compared: false }

timeline:
  - 1s jump c +8000h
  - 2s put c session/7 open
  - 4s jump c -8000h
  - 8s put a session/7 closed ttl=4s
  - 9s expect get b session/7 is closed
  - 9s put b session/8 open ttl=4s
  - 40s expect get a session/7 is absent
  - 40s expect get c session/8 is absent

check:
  - replicas agree within 20s
