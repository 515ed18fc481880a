about: >
  Node c writes behind a partition and is removed. The others delete a key with the same GC watermark as one of its
  writes, and the key of another one. Only that second write is hidden when c returns.

cluster:
  nodes: a b c
  config: { placement: =4, tombstone_grace: 1s }

timeline:
  - 5s  isolate c
  - 6s  put c color blue
  - 6s  put c cart full
  - 7s  crash c
  - 11s remove c
  - 12s delete a t/4                # has the watermark of `color`
  - 12s delete a cart
  - 25s heal
  - 25s restart c

check:
  - get everywhere color is blue
  - get everywhere cart is absent
