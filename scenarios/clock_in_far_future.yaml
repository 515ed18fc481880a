about: >
  One clock is fifty years ahead for a moment while a key is written. Only this key gets a far timestamp, and
  later writes and deletes of it still win. Another clock goes back by an hour, and no timestamp or sequence
  number is used twice. A third clock jumps back and forth. Hazards: K15, K16, M07, M08, M09, M10.

cluster:
  nodes: a b c

clocks: { compared: false }

timeline:
  - 1s  put a k/1 now
  - 1s  put a k/2 now
  - 2s  jump a +438000h
  - 2s  put a k/1 2076
  - 3s  jump a -438000h
  - 4s  put b k/1 later
  - 4s  put b k/2 later
  - 5s  jump b -3600s
  - 5s  put b k/3 early
  - 5s  put b k/2 latest
  - 6s  crash b
  - 7s  restart b
  - 7s  put b k/3 earlier
  - 8s  delete c k/1
  - 9s  jump c +10s
  - 9s  put c k/4 quick
  - 9s  jump c -20s
  - 10s delete c k/4
  - 11s put a k/5 normal

check:
  - replicas agree within 20s
  - get everywhere k/1 is absent
  - get everywhere k/2 is latest
  - get everywhere k/3 is earlier
  - get everywhere k/4 is absent
  - get everywhere k/5 is normal
