about: >
  Node c increments a key in two processes that reach no peer, and restarts again. The others retire these generations. The
  increments were dropped. They must count once, also when an earlier copy of the disk brings them a second time.
seed: 1

cluster:
  nodes: a b c
  config: { stream_credit: 1000, tombstone_grace: 1s }    # few origins are kept

timeline:
  - 2s add a cell/hits 1
  - 3s isolate c
  - 3s crash c
  - 6s remove c
  - 7s restart c
  - 8s add c cell/hits 100
  - 8.5s crash c
  - 8.6s restart c
  - 9s add c cell/hits 1000
  - 9.5s crash c
  - 9.6s snapshot c
  - 9.7s restart c
  - repeat 10 every 2s:
    - 10s crash a
    - 10s restart a
    - 11s add a cell/hits 1
  - 35s heal
  - 70s crash c
  - 71s restore c
  - 72s restart c

check:
  - get everywhere cell/hits is 1111
