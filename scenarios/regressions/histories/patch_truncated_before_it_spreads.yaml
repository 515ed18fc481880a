about: >
  A restored node patches under a retired origin, so only a sync session would copy the patch. A checkpoint covers it
  first, and c never has anything to truncate.
seed: 9017409

cluster:
  nodes: [a, b, c]
  later: [d]
  config:
    probe_interval: 200ms
    suspect_timeout: 1s
    gossip_interval_min: 1s
    gossip_interval_max: 2s
    sync_interval: 2s
    catchup_interval: 1s
    tombstone_grace: 1s
    bootstrap_window: 10s
    policies: h/4=history:prefer-local h/6=history:prefer-network h/8=history:prefer-network
    stream_credit: 400

network: { delay: 1ms..5ms, loss: 0%, duplicate: 0%, corrupt: 0%, tail: 0%, burst: 5, bandwidth: unlimited }
clocks:
  compared: false
  skew: +0s
  granularity: 1ms
  drift: 0ppm
disks: { persist: 1ms..6.3ms, on_crash: lose unpersisted, spikes: 0%, past_starts: 0 }

timeline:
  - 340.5ms put b h/2 v0.1
  - 1.214s put a h/6 v1.1
  - 1.7414s delete c h/4
  - 2.0304s put c h/4 v3.1 offset=1
  - 2.0304s delete a h/4
  - 4.8618s put b h/4 v9.1 offset=5
  - 4.8628s put a h/4 v9.2 offset=6
  - 7.04s skew a +338ms
  - 8.7201s delete c f/8
  - 9.2912s delete a cell/session
  - 9.7641s delete b h/5
  - 10.4139s put a h/2 v21.1
  - 10.4821s delete c h/5
  - 11.4851s put a f/23 v23.2
  - 11.9014s delete a f/12
  - 12.6747s crash b
  - 12.7257s restart b
  - 13.3791s put a h/3 v28.1
  - 13.4697s crash c
  - 14.3007s get a h/4
  - 15.8068s restart c
  - 16.0482s crash b
  - 17.1033s restart b
  - 20.6766s delete c h/4
  - 20.9302s freeze c
  - 21.0103s get a h/4
  - 21.2915s delete b h/4
  - 21.476s set loss 88.5%
  - 21.5509s put c h/2 v45.1
  - 21.5734s snapshot b
  - 21.8812s skew a +13.681s
  - 22.0427s put b h/6 v46.2
  - 22.5485s put a h/2 v47.1
  - 23.1562s put a h/6 v48.1 offset=6
  - 23.3134s set loss 0%
  - 23.5542s thaw c
  - 24.5288s pause a
  - 24.7493s resume a
  - 24.7626s put c h/4 v51.1
  - 25.0156s corrupt b
  - 25.2966s delete b h/4
  - 25.682s crash a
  - 26.7306s crash c
  - 27.3441s join d
  - 27.4108s delete d h/4
  - 28.0649s delete b h/4
  - 29.6393s restart a
  - 30.1273s put d h/5 v61.1
  - 30.1274s put a h/5 v61.2
  - 30.4199s put b h/5 v61.1
  - 31.7318s freeze c
  - 31.7365s crash b
  - 31.8365s wipe b
  - 31.9365s restart b
  - 32.1353s delete b f/58
  - 32.1353s delete d f/58
  - 32.1628s thaw c
  - 32.4452s put d f/67 v67.1
  - 32.6979s corrupt b
  - 32.7316s restart c
  - 32.8453s put b cell/session 1099511627776 ttl=1.478s
  - 32.8593s put c cell/session 2199023255552 ttl=823.7ms
  - 32.9191s jump a -285ms
  - 32.9202s put a h/5 v68.1
  - 33.413s get b h/2
  - 34.3404s put b h/6 v71.1
  - 34.782s put d f/72 v72.1
  - 36.3938s pause a
  - 36.6447s pause c
  - 37.1572s resume c
  - 37.2744s set loss 77.5%
  - 37.3728s get b h/4
  - 37.8253s delete d h/4
  - 37.8254s put c h/4 v79.1
  - 38.2744s set loss 0%
  - 38.7869s crash c
  - 38.8197s restart c
  - 39.1306s clog a
  - 39.2875s unclog a
  - 40.5385s crash c
  - 40.7643s resume a
  - 41.4918s jump a -4.637s
  - 41.9598s corrupt b
  - 42.5952s put b h/4 v90.1 offset=6
  - 44.5247s crash a
  - 44.8545s wipe a
  - 45.1843s restart a
  - 47.697s crash b
  - 48.6205s restore b
  - 48.7321s delete d h/1
  - 49.4778s put c h/2 v105.1
  - 49.544s restart b
  - 49.5468s put b h/4 back0-b offset=5
  - 49.699s partition c | d b a
  - 50.0412s snapshot b
  - 50.569s put c h/4 back0-c
  - 50.6167s put d h/3 v108.1
  - 50.7897s pause b
  - 51.0765s put d h/1 v106.2
  - 51.43s crash a
  - 51.5147s put d f/109 v109.1
  - 52.1625s get d f/92
  - 52.5209s delete b h/4
  - 52.5549s get d f/73
  - 52.825s corrupt c
  - 52.8669s resume b
  - 52.9991s crash b
  - 53.1609s wipe a
  - 54.2295s put d h/4 v116.1 offset=4
  - 54.2295s put a h/4 v116.2 offset=5
  - 54.7063s delete d h/1
  - 54.8918s restart a
  - 55.0668s delete a h/6
  - 55.2952s add c cell/limit 256
  - 55.7619s put a f/120 v120.1
  - 56.4535s put d h/1 v121.1
