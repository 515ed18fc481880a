about: >
  A disk is full of histories while a member is down. Both sides of a network partition delete them. The space returns at once, although
  each history then has two heads, and no sync session brings the old edits back.

cluster: { nodes: a b c, config: { policies: log/=history:prefer-network, disk_size: 200000 } }

timeline:
  - 3s crash c
  - repeat 12 every 50ms:
      - 6s put a log/{n} v size=5000
  - 8s partition a | b
  - 9s purge a log/
  - 9s purge b log/
  - 10s heal
  - repeat 18 every 500ms:
      - 15s put a other/{n} v size=5000
  - 40s put a next v size=5000 expect 200
  - 40s get b other/17 is found
  - 41s restart c

check:
  - count everywhere log/ is 0
