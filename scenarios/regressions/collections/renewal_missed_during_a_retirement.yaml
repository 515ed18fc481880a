about: >
  b retires the origin of an increment, and is cut off before a renews the deadline. b sees the key expire, and counts on. The
  old increment must return with the renewal, although a had not folded its share. Found by seed 17400095 with placement.

cluster:
  nodes: a b
  config: { stream_credit: 1000, tombstone_grace: 1s }    # few origins are kept

network: { delay: 60ms..60ms }

timeline:
  - 1s add a cell/n 1
  - repeat 2 every 2s:
    - 2s crash a
    - 2s restart a
    - 3s put a other x
  - 6s    put b other x
  - 8s    crash a
  - 8s    restart a
  - 9s    put a other x
  - 9.01s expire b cell/n 10s
  - 9.1s  isolate a
  - 9.1s  expire a cell/n 86400s
  - 20s   add b cell/n 2
  - 21s   heal

check:
  - get everywhere cell/n is 3
