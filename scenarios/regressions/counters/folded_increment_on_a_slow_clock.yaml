about: >
  b learns from a that a deadline has ended the key, and increments it again on a clock that still shows a time before that
  deadline. Its origin is retired, and its share is folded. The folded sum must survive concurrent increments.

cluster:
  nodes: a b c
  config: { stream_credit: 1000, tombstone_grace: 1s }    # few origins are kept
clocks: { compared: false }

timeline:
  - 1s put b other x
  - repeat 3 every 2s:
    - 2s crash a
    - 2s restart a
    - 3s put a other x
  - 12s   isolate b
  - 12s   add b cell/n 1 ttl=15s
  - 12.1s jump a +30s
  - 12.1s jump b -40s
  - 12.2s add a cell/n 4
  - 12.3s heal
  - 18s   add b cell/n 16
  - repeat 2 every 2s:
    - 20s crash b
    - 20s restart b
    - 21s put b other x
  - 40s add a cell/n 512
  - 40s add c cell/n 1024

check:
  - get everywhere cell/n is 1556
