about: >
  A restored node writes a history under a retired origin, beside a delete. The write reaches c, but b collects the delete first.
  Node b must still take the write, because the others have a fork that they cannot remove.
seed: 764
last_phase: hold

cluster:
  nodes: [a, b, c]
  config:
    tombstone_grace: 1s
    policies: h/=history:fail log/=history:prefer-network
    stream_credit: 1

network: { delay: 1ms..5ms, loss: 0%, duplicate: 0%, corrupt: 0%, late: 0%, burst: 1, bandwidth: unlimited }
clocks:
  compared: false
  skew: +0s
  granularity: 1ms
  drift: 0ppm
disks: { persist: 1ms..5ms, on_crash: lose unpersisted, spikes: 0%, past_starts: 0 }

timeline:
  - 3s apply b put h/k v1 if=read
  - 3.017s snapshot a
  - 3.017s snapshot b
  - 3.017s snapshot c
  - 3.017s put c h/k v2
  - 3.362s apply b put h/k v3 if=absent
  - 3.801s delete a other
  - 6.329s crash c
  - 6.329s restore c
  - 6.329s restart c
  - 6.367s redis c PING
  - 6.367s get c h/k
  - 6.372s redis c PING
  - 6.372s get c h/k
  - 6.389s redis c PING
  - 6.389s get c h/k
  - 6.43s redis c PING
  - 6.43s get c h/k
  - 6.51s redis c PING
  - 6.51s get c h/k
  - 6.679s redis c PING
  - 6.679s get c h/k
  - 6.679s read c h/k
  - 9.139s cut a -> b
  - 9.428s crash b
  - 9.428s restore b
  - 9.428s restart b
  - 9.434s redis b PING
  - 9.434s get b h/k
  - 9.442s redis b PING
  - 9.442s get b h/k
  - 9.463s redis b PING
  - 9.463s get b h/k
  - 9.536s redis b PING
  - 9.536s get b h/k
  - 9.569s redis b PING
  - 9.569s get b h/k
  - 9.877s redis b PING
  - 9.877s get b h/k
  - 14.908s apply c put h/k v4 if=read
  - 14.946s heal
  - 17.416s skew a -20s
  - 17.756s redis b DEL h/k
  - 17.796s snapshot b
  - 17.796s snapshot a
  - 17.796s put b h/k v6
  - 18.213s put c h/k v7
  - 18.251s crash b
  - 18.251s restart b
  - 18.651s put b filler f18651
  - 18.751s crash b
  - 18.751s restart b
  - 19.151s put b filler f19151
  - 19.251s crash b
  - 19.251s restart b
  - 19.651s put b filler f19651
  - 19.751s crash b
  - 19.751s restart b
  - 20.151s put b filler f20151
  - 20.251s crash b
  - 20.251s restart b
  - 20.651s put b filler f20651
  - 24.521s crash b
  - 24.521s restore b
  - 24.521s restart b
  - 24.671s isolate b
  - 28.671s isolate c
  - 28.671s crash a
  - 28.671s restore a
  - 28.671s restart a
  - 28.831s redis a PING
  - 28.831s get a h/k
  - 28.85s redis a PING
  - 28.85s get a h/k
  - 28.89s redis a PING
  - 28.89s get a h/k
  - 28.945s redis a PING
  - 28.945s get a h/k
  - 28.983s redis a PING
  - 28.983s get a h/k
  - 29.204s redis a PING
  - 29.204s get a h/k
  - 31.241s put a h/k v8
  - 31.7s delete a other
  - 34.217s delete c h/k
  - 34.623s skew b +1s
  - 35.17s heal
  - 37.325s put c h/k old37325
  - 37.825s isolate b
  - 37.825s put b h/k p25 offset=1
  - 37.925s delete c h/k
  - 38.025s put c h/k anew38025
  - 44.025s put c h/k anew44025
  - 50.025s heal
