about: >
  Removed members return to one node, while another one retires origins in a partition. The checks of that partition must know of
  the return. Found by seed 8250520.
seed: 8250520

cluster:
  nodes: [a, b, c, d]
  config:
    sync_interval: 1s
    tombstone_grace: 20s
    stream_credit: 1000
    rules_wait: "true"

clocks:
  skew: +0s
  granularity: 1s
  drift: 0ppm

timeline:
  - 2s partition a b | c d
  - 3s put c k one
  - 3s put d k two
  - 8s remove c
  - 8s remove d
  - 9s put a x/1 v
  - 9s delete a x/1
  - 10s put b x/2 v
  - 11s crash a
  - 11s restart a
  - 12s put a x/3 v
  - 13s crash b
  - 13s restart b
  - 14s put b x/4 v
  - 14.205s place =2x2
  - 14.205s crash a
  - 14.205s crash b
  - 14.205s crash c
  - 14.205s crash d
  - 14.205s restart a
  - 14.205s restart b
  - 14.205s restart c
  - 14.205s restart d
  - 15s crash a
  - 15s restart a
  - 16s put a x/5 v
  - 16.409s list b ""
  - 16.416s read b x/6
  - 16.654s get b x/6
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
  - 60.542s read a x/2
  - 60.58s get a x/2 read=majority
  - 60.629s list a ""
