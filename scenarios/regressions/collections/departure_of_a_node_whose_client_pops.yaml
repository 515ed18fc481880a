about: >
  A leaving node passes the pops of its clients on. It must wait for the answers, because the items are gone already.
seed: 0
cluster:
  nodes: a b c
timeline:
  - 2s set delay 1ms..20ms
  - repeat 12 every 10ms:
      - 5s redis b ZADD k {n} m{n}
  - 9s redis a ZPOPMIN k
  - 9003ms redis c ZPOPMIN k
  - 9010ms redis a ZPOPMIN k
  - 9020ms leave a
  - 9021ms redis a ZPOPMIN k
  - 9025ms redis c ZPOPMIN k
