about: >
  The backup of node c has an increment that no peer had received by then. The peers receive it later, and retire its origin.
  The restored node increments the key again before its resync. The first increment must not count twice.
seed: 1

cluster:
  nodes: a b c
  config: { stream_credit: 1000, tombstone_grace: 1s }    # few origins are kept

timeline:
  - 2s add a cell/hits 1
  - 3s isolate c
  - 3s crash c
  - 4s restart c
  - 5s add c cell/hits 100
  - 6s crash c
  - 6.1s snapshot c
  - 6.2s restart c
  - 7s heal
  - repeat 10 every 2s:
    - 15s crash a
    - 15s restart a
    - 16s add a cell/hits 1
  - 40s isolate c
  - 40s crash c
  - 41s restore c
  - 42s restart c
  - 43s add c cell/hits 1000
  - 44s heal

check:
  - get everywhere cell/hits is 1111
