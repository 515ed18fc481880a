about: >
  A new node copies a large store in key order. It and its source restart in turn, more often than a whole copy would take.
  The copy goes on each time, and ends while the restarts last.
cluster:
  nodes: a
  later: b
  config: { stream_credit: 400, sync_interval: 1h }
network: { delay: 20ms..21ms }
timeline:
  - 2s put a k/1..300
  - 5s join b
  - repeat 5 every 4s:
      - 7s crash b
      - 7.1s restart b
      - 9s crash a
      - 9.1s restart a
  - 26s expect event b bootstrap-finished is 1
check:
  - count everywhere k/ is 300
