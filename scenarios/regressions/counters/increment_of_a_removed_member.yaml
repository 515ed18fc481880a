about: >
  Node c is removed, restarts alone and increments a key. The others retire the generation of its origin, and fold the
  shares of the key. The increments of c were dropped when it returned. They must count once.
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
  - 9s add c cell/hits 1000
  - repeat 10 every 2s:
    - 10s crash a
    - 10s restart a
    - 11s add a cell/hits 1
  - 35s heal

check:
  - get everywhere cell/hits is 1111
