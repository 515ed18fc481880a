about: >
  A delete waits for b, which is down and then removed. a garbage-collects the delete before any message or reply has shown
  it. The checks must know it, or the value seems to be lost. Found by seed 15072466.

cluster:
  nodes: a b c
  labels: { a: site=x, b: site=x }
  config:
    probe_interval: 200ms
    suspect_timeout: 1s
    gossip_interval_min: 200ms
    gossip_interval_max: 400ms
    tombstone_grace: 200ms
    placement: [=1@site=x]

timeline:
  - 2s   delete a k
  - 3s   put a k red ack=2
  - 4s   crash b
  - 7s   delete a k ack=2
  - 7.1s remove b
  - 8.5s crash a
  - 9s   restart a
