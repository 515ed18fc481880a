about: >
  Two nodes start apart, and each waits for its seed node before it raises the cluster level. Their replicas of a partition both
  collected a delete in that time, without evidence. After they met, a deleted key had its older value again.

cluster:
  nodes: a b
  config: { tombstone_grace: 200ms, placement: [=1x2] }

disks: { past_starts: 1 }

timeline:
  - 0s    partition a | b
  - 3s    put a lease old
  - 3.5s  delete b lease
  - 4s    delete a other
  - 9s    heal
  - 9s    delay 1st resync-verdicts b -> a by 2s
  - 30s   wait

check:
  - get everywhere lease is absent
