about: >
  The disk of c is slow, so one turn brings both the last answer to its handoff and a concurrent edit of a history. The replica
  had left already, but it confirmed that edit, and wrote a side note that was dropped with it. From seed 2965.

seed: 2965

cluster:
  nodes: a b c
  config:
    sync_interval: 300ms
    catchup_interval: 150ms
    tombstone_grace: 1s
    policies: h/2=history:network-over-local h/4=history:prefer-network h/5=siblings h/6=history:local-over-network

network: { delay: 5ms..60ms }
disks: { persist: 1ms..243.7ms }

timeline:
  - 0s place =2x2
  - 6s redis a HSET k/h/3 x x701 y x702
  - 7s add c cell/c/limit 1
  - 7s put b cell/reset v2
  - 7s clog a
  - 8s crash b
  - 8s clone a b
  - 8s restart b
  - 8s crash c
  - 8s restart c
  - 8s put a h/2 v3 offset=8
  - 8.1s delete b h/1
  - 9.3986s unclog a
  - 10.2986s put a h/2 v5 offset=0
  - 10.2986s delete c h/2
  - 10.6986s put b h/2 v6
