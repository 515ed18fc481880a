about: >
  A new node copies a large store in key order. It and its source restart in turn, more often than a whole copy would take.
  The copy goes on each time, and ends while the restarts last.
cluster:
  nodes: a
  later: b
  config: { stream_credit: 400, sync_interval: 1h }
network: { delay: 20ms..21ms }
timeline:
  # The order of the keys differs from that of their dots, so the dots that b has seen do not tell how far it has come.
  - repeat 100 every 10ms:
      - 2s put a k/x/{n} v
      - 2s put a k/y/{n} v
      - 2s put a k/z/{n} v
  - 5s join b
  - repeat 8 every 2s:
      - 6s crash b
      - 6.1s restart b
      - 7s crash a
      - 7.1s restart a
  - 21.5s expect event b bootstrap-finished is 1
check:
  - count everywhere k/ is 300
