about: >
  c and d vote while they are removed, and bring the result to b. a is cut off, and retires their origins by b's last report.
  The others resync, and each gives the result a new dot. Neither is a violation. Found by seed 14901855.

cluster:
  nodes: a b c d
  config: { sync_interval: 1s, tombstone_grace: 20s, stream_credit: 1000 }

clocks: { granularity: 1s }

timeline:
  - 2s  partition a b | c d
  - 3s  put c k one
  - 3s  put d k two
  - 8s  remove c
  - 8s  remove d
  - 9s  put a x/1 v
  - 9s  delete a x/1
  - 10s put b x/2 v
  - 11s crash a
  - 11s restart a
  - 12s put a x/3 v
  - 13s crash b
  - 13s restart b
  - 14s put b x/4 v
  - 15s crash a
  - 15s restart a
  - 16s put a x/5 v
  - 17s crash b
  - 17s restart b
  - 18s put b x/6 v
  - 27s partition a | b c d
  - 28s crash c
  - 28s restart c
  - 28s crash d
  - 28s restart d
  - 58s crash b
  - 58s crash c
  - 58s crash d
  - 60s heal
  - 60s restart b
  - 60s restart c
  - 60s restart d

check:
  - get everywhere k is found
