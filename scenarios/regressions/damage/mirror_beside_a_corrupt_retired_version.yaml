about: >
  Seed 18600145 of random-dense. b has copied a retired origin, and its ranges lack the dot of a record that becomes corrupt.
  The dot must not count as seen before the repair, or a mirror that begins at b never receives the key.
seed: 18600145

cluster:
  nodes: [a, b, c]
  config:
    probe_interval: 200ms
    suspect_timeout: 1s
    gossip_interval_min: 1s
    gossip_interval_max: 2s
    sync_interval: 2s
    catchup_interval: 1s
    tombstone_grace: 200ms
    stream_credit: 400

network: { delay: 27.6ms..31.5ms, loss: 0%, duplicate: 0%, corrupt: 0%, tail: 0%, burst: 1, bandwidth: unlimited }
clocks:
  compared: false
  skew: +0s
  granularity: 1ms
  drift: 0ppm
  a: { skew: +0s, granularity: 1ms, drift: 299ppm }
  b: { skew: -38ms, granularity: 1ms, drift: -132ppm }
  c: { skew: +128ms, granularity: 1ms, drift: 163ppm }
disks: { persist: 1ms..17ms, on_crash: lose unpersisted, spikes: 0.013, past_starts: 100 }

timeline:
  - 300.7ms redis c INCRBY c/2 7
  - 505.7ms put c h/6 v0.1
  - 875ms put b h/6 v0.1
  - 1.5077s put a h/2 v1.1
  - 2.0586s put c h/4 v3.1
  - 2.7138s isolate b
  - 3.0329s heal
  - 3.2188s crash a disk-full
  - 3.5706s restore a
  - 3.9225s restart a
  - 4.6908s pause b
  - 5.1201s resume b
  - 6.2682s put c h/2 v12.1
  - 6.2682s delete a h/2
  - 6.3463s put a h/6 v9.1
  - 6.5473s apply b put t/14 call14 and put t/15 call15 and put t/16 call16
  - 8.3238s put c h/1 v15.1
  - 8.9358s set duplicate 0.651
  - 8.9577s put b f/16 v16.1
  - 9.1541s set duplicate 0%
  - 9.787s corrupt b
  - 10.6111s put b f/19 v19.2
  - 11.6938s put c f/19 v19.1
  - 12.3208s put c f/21 v21.1
  - 12.4108s put b f/21 v21.1
  - 14.202s apply c put u/3 call5 if=read
  - 14.8039s skew b +1.634s
  - 15.7437s put c h/6 v28.1
  - 15.7706s put b h/6 v28.2
  - 16.0252s crash b
  - 16.0654s wipe b
  - 16.1056s restart b
  - 18.1209s snapshot b
  - 18.1431s put a h/1 v32.1
  - 18.7769s partition c | b | a
  - 19.2695s put c h/3 v34.1
  - 21.7333s heal
  - 23.0045s put c h/7 v42.2
  - 23.5656s apply c put t/4 call4 and put u/1 call3 if=absent
  - 25.7217s delete b f/16
  - 31.4362s crash b before-persist
  - 31.4712s put a h/7 v58.2
  - 31.5367s restore b
  - 31.6372s restart b
  - 32.3288s put c h/2 v60.2
  - 38.4507s corrupt c
  - 42.1327s put a f/75 v75.1
  - 45.305s crash a on step
  - 45.3784s put a f/82 v82.2
  - 45.3886s restart a
  - 46.5138s read c u/3
  - 46.8312s apply b delete u/3 if=read
  - 50.1943s corrupt b
  - 50.3528s put a h/3 v91.1
  - 52.3214s watch b ""
  - 53.566s watch c ""
