about: >
  b and c are still copying when they get new rules, and a keeps the old ones. b has the only replica for a while, but must
  not found its quorum: c would end its copy with the data of b. Found by seed 18802400 of random-dense.
seed: 18

cluster:
  nodes: [a, b, c]
  config:
    probe_interval: 200ms
    suspect_timeout: 1s
    gossip_interval_min: 1s
    gossip_interval_max: 2s
    sync_interval: 2s
    catchup_interval: 150ms
    tombstone_grace: 8s
    policies: c/=counter cell/c/=counter h/1=siblings h/4=history:prefer-local h/5=siblings h/6=history:prefer-network h/8=history:fail
    stream_credit: 1

network: { delay: 29.8ms..44.9ms, loss: 0.197, duplicate: 0%, corrupt: 0%, tail: 0%, burst: 1, bandwidth: unlimited }
clocks:
  skew: +0s
  granularity: 1ms
  drift: 0ppm
disks: { persist: 1ms..20.6ms, on_crash: lose unpersisted, spikes: 0%, past_starts: 1 }

timeline:
  - 2.4752s crash b
  - 3.6337s put c h/4 v8.1
  - 7.7972s put a h/3 v13.2
  - 8.392s apply c put t/2 call2 and put t/3 call3
  - 8.7484s restart b
  - 9.5263s crash b
  - 9.6545s wipe b
  - 9.7827s restart b
  - 11.3264s crash a on partition-losing
  - 11.5264s restart a
  - 12.1148s crash c on repair
  - 12.8196s wipe c
  - 13.5245s restart c
  - 14.9605s watch c ""
  - 18.8269s place =1x2
  - 18.841s crash b
  - 18.841s restart b
  - 24.4899s crash c
  - 24.4899s restart c
  - 25.1498s crash a
  - 25.1498s restart a
  - 26.3859s export c t/
