about: >
  Two nodes start apart, and each waits for its seed node before it raises the cluster level. Both collected an expired value in
  that time, without evidence. After they met, the older write of a key outlived the expiry of the later one.

cluster:
  nodes: a b
  config: { tombstone_grace: 200ms }

disks: { past_starts: 1 }

timeline:
  - 0s     partition a | b
  - 1s     put a lease old
  - 1.5s   put b lease new ttl=1s
  - 2s     put a other x ttl=1s
  - 9s     heal
  - 9s     delay 1st resync-verdicts b -> a by 2s
  - 30s    wait

check:
  - get everywhere lease is absent
