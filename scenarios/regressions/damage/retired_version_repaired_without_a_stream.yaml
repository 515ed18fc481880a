about: >
  A corrupt record brings the ranges of retired origins back on node b, and a read repairs it. No stream follows, so b must retire
  them again by itself.

cluster:
  nodes: a b
  config: { tombstone_grace: 200ms, sync_interval: 2s, stream_credit: 4000 }
disks: { past_starts: 1 }

timeline:
  - 2s put a old first
  - repeat 8 every 2s:
      - 3s crash a
      - 3.2s wipe a
      - 3.4s restart a
      - 4.8s put a k/{n} v
  - 29s drop every pull b -> a
  - 30s corrupt b old
  - 31s get b old
  - 45s wait

check:
  - get everywhere old is first
