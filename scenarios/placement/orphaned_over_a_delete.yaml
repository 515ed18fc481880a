about: >
  A removed node has deleted a key and written it again. The others have since garbage-collected a delete with the
  same GC watermark. The new value stays.

cluster:
  nodes: a b c
  config:
    placement: =1

timeline:
  - 4s put a color red
  - 4s put a t/4 x
  - 6s partition c | a b
  - 6s delete c color
  - 6200ms put c color blue
  - 6500ms crash c
  - 10s remove c
  - 11s delete a t/4
  - 30s heal
  - 30s restart c

check:
  - get everywhere color is blue
