about: >
  Three nodes join over slow links.

cluster:
  nodes: a b c
  later: d e f
  config:
    placement: =8x3

timeline:
  - 5s put a row/1..400
  - 8s set bandwidth 25000
  - 8s join d
  - 8s join e
  - 8s join f
  - 25s set bandwidth unlimited

check:
  - count everywhere row/ is 400
