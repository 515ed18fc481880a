about: >
  A disk is full of histories while a member is down. Deleting them frees it at once, as it would for strings.

cluster: { nodes: a b c, config: { policies: log/=history:prefer-network, disk_size: 200000 } }

timeline:
  - 3s crash c
  - repeat 30 every 50ms:
      - 6s put a log/{n} v size=5000
  - 9s put a next v expect 503
  - 10s purge a log/
  - 15s put a next v expect 200
  - 15s put b other v expect 200
  - 16s restart c

check:
  - count everywhere log/ is 0
