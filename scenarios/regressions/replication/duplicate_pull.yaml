about: >
  A pull arrives twice, and the sender answers it the second time from other data. When both answers numbered
  their steps alike, the receiver combined a part of the first with the end of the second and marked a delete
  as seen that it never received. Each answer now starts at its own number. This is the complete random run of
  seed 2502.
name: duplicate_pull
seed: 2502

cluster:
  nodes: [a, b, c, d]
  config:
    probe_interval: 200ms
    suspect_timeout: 1s
    gossip_interval_min: 1s
    gossip_interval_max: 2s
    sync_interval: 2s
    catchup_interval: 1s
    stream_credit: 4000

network: { delay: 7.6ms..16.4ms, loss: 0%, duplicate: 25%, corrupt: 0%, tail: 0% }
clocks:
  compared: false
  skew: +0s
  granularity: 1ms
  drift: 0ppm
  a: { skew: -4.506s, granularity: 1ms, drift: 0ppm }
  b: { skew: +22ms, granularity: 1ms, drift: 0ppm }
  c: { skew: +16ms, granularity: 1ms, drift: 0ppm }
  d: { skew: +236ms, granularity: 1ms, drift: 0ppm }
disks: { persist: 1ms..5ms, on_crash: tear unpersisted }

timeline:
  - 147.4ms crash c
  - 210.4ms restart c
  - 433.1ms put b f/0 v0.1
  - 903.3ms put d f/1 v1.1 ack=2
  - 1.1294s put c f/2 v2.1 ack=majority
  - 1.1306s put a f/2 v2.2
  - 1.7754s partition c | d a b
  - 1.8518s heal
  - 2.2503s put b h/3 v3.1-xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx ack=2
  - 2.4756s delete d h/2 ack=majority
  - 2.9276s get c h/3
  - 2.9377s crash b
  - 3.0238s restart b
  - 3.6002s put a f/6 v6.1
  - 3.7036s crash d
  - 3.8282s put d h/2 v7.1
  - 4.3343s delete b f/2
  - 4.6135s jump b +197ms
  - 4.6718s put c h/3 v9.1
  - 4.6719s delete a h/3
  - 5.2951s put c f/10 v10.1
  - 5.9493s skew b +58ms
  - 6.2105s put a f/11 v11.1 ack=2
  - 6.751s put b f/12 v12.1
  - 7.1285s delete b f/0 ack=2
  - 7.4712s put a h/1 v14.1 ack=majority
  - 7.634s set delay 425.2ms..1.7273s
  - 7.6858s put b f/10 v10.2
  - 7.9736s crash a
  - 7.9982s put c f/15 v15.1 ack=majority
  - 8.1736s restart a
  - 8.3293s put b h/1 v16.1
  - 8.4093s jump d +395ms
  - 8.635s set delay 7.6ms..16.4ms
  - 8.8805s put c f/17 v17.1
  - 9.0938s delete a h/2 ack=2
  - 9.0995s put c h/2 v18.1-xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx ack=majority
  - 9.1926s partition d | b c a
  - 9.2436s heal
  - 9.9514s put c f/19 v19.1 ack=majority
  - 9.9632s put b f/19 v19.2
  - 10.001s crash c
  - 10.8315s put a h/2 v20.1 ack=2
  - 11.5111s put c h/3 v21.1
  - 12.001s restart c
  - 12.1233s put a h/2 v22.1 ack=majority
  - 12.6869s delete b h/3 ack=majority
  - 13.0607s delete b h/2 ack=majority
  - 13.1566s get b h/1
  - 13.6943s put b h/2 v26.1
  - 13.6943s put c h/2 v26.2 ack=majority
  - 13.7499s delete b h/2
  - 14.7771s get c h/1
  - 14.8445s put a f/28 v28.1 ack=2
  - 15.8672s delete a f/11
  - 15.8672s delete c f/11 ack=majority
  - 16.2673s restart d
  - 16.5256s put c f/28 v28.2-xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx
  - 16.8328s get d f/12
  - 17.1193s put d h/1 v31.1 ack=2
  - 17.284s jump b -130ms
  - 17.4809s get d f/17
  - 17.7161s put d h/3 v33.1
  - 17.9914s crash d
  - 18.3262s delete a h/2 ack=2
  - 18.3341s put b h/2 v34.1
  - 18.651s restart d
  - 19.0626s put c f/35 v35.1 ack=2
  - 19.1361s crash c
  - 19.257s crash a
  - 19.6445s restart c
  - 19.7286s put b f/36 v36.1
  - 19.7666s crash b
  - 19.993s put c f/37 v37.1
  - 20.0098s restart b
  - 20.29s restart a
  - 20.369s get a f/10
  - 20.7612s delete d h/2
  - 21.1042s crash c
  - 21.1273s put d f/40 v40.1
  - 21.5766s get b h/3
  - 22.0106s delete a h/2 ack=2
  - 22.4791s put b h/1 v43.1
  - 22.6629s restart c
  - 22.6908s delete b f/12
  - 23.104s put a h/2 v45.1
  - 23.5644s get d h/3
  - 24.0154s put b h/2 v47.1
  - 24.8079s set delay 157.8ms..162.8ms
  - 25.0773s put b f/48 v48.1-xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx
  - 25.3389s put d f/49 v49.1
  - 25.7767s delete d h/2
  - 25.7874s delete a f/12
  - 26.0599s put c h/3 v51.1
  - 26.4049s crash a
  - 26.4436s put c h/3 v52.1
  - 26.8533s delete d f/19 ack=majority
  - 26.8533s put b f/19 v53.1 ack=majority
  - 27.7554s put c h/1 v54.1 ack=majority
  - 27.7554s delete b h/1
  - 27.8614s jump b -1.089s
  - 27.9415s restart a
  - 28.583s delete b f/35
  - 29.0417s get d h/1
  - 29.3782s put a f/57%3Fa%23b%252F%20c v57.1
  - 29.8696s get a h/1
  - 29.8902s crash a
  - 30.1822s restart a
  - 30.4227s get b f/6
  - 30.5598s set delay 7.6ms..16.4ms
  - 30.7677s put c h/3 v60.1
  - 30.7678s put a h/3 v60.2 ack=2
  - 31.4761s delete c f/10 ack=2
  - 31.8165s get a f/11
  - 32.2512s delete a f/15
  - 32.9847s put a h/2 v64.1 ack=majority
  - 33.0861s get d h/2
  - 33.3746s jump b +1955232000s
  - 33.5924s delete d f/15
  - 34.0973s get a h/1
  - 34.3499s delete c f/36
  - 35.0805s get c f/35
  - 35.5226s put d h/2 v70.1
  - 35.5318s put b h/2 v70.2
  - 36.3187s put a h/2 v71.1
  - 36.7103s put b h/1 v72.1
  - 36.7104s delete a h/1 ack=majority
  - 37.1074s jump b -1955232000s
  - 37.4336s set duplicate 55.6%
  - 37.561s partition d | b c a
  - 37.5665s put b f/73 v73.1
  - 37.8383s delete c f/28 ack=2
  - 37.8384s put d f/28 v74.1
  - 37.9157s set duplicate 25%
  - 37.9261s skew b +3.328s
  - 38.562s heal
  - 38.6021s put b f/75 v75.1
  - 38.6022s delete c f/75 ack=majority
  - 39.2264s crash c
  - 39.3s restart c
  - 39.3599s delete b f/17 ack=2
  - 39.7838s get d h/3
  - 40.221s put a f/78xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx v78.1
  - 40.7899s delete c f/17
  - 41.2166s jump d -1.835s
  - 41.3331s delete c h/2
  - 41.5218s delete d h/3 ack=majority
  - 41.5351s put c h/3 v81.1
  - 41.7174s skew b +1.354s
  - 42.5028s delete d f/57%3Fa%23b%252F%20c ack=2
  - 42.6453s get d f/1
  - 43.109s put d f/84 v84.1
  - 43.2476s put a f/84 v84.2
  - 43.3057s crash c
  - 43.3283s restart c
  - 43.4963s crash d
  - 43.5128s restart d
  - 44.1964s delete d h/2
  - 44.628s delete d h/3 ack=2
  - 44.781s delete a f/49
  - 44.8097s crash d
  - 44.8359s isolate d
  - 44.8458s crash c
  - 45.0812s put a h/2 v88.1 ack=2
  - 45.0813s put b h/2 v88.2
  - 45.263s crash a
  - 45.3208s restart a
  - 45.4774s crash a
  - 45.5631s heal
  - 45.8097s restart d
  - 45.946s put d f/89 v89.1 ack=majority
  - 45.9461s put b f/89 v89.2 ack=majority
  - 46.1522s cut d -> b
  - 46.1522s cut c -> b
  - 46.1522s cut b -> d
  - 46.1522s cut b -> c
  - 46.7992s get c h/1
  - 47.1417s get d h/3
  - 47.1532s heal
  - 47.8149s delete d f/48 ack=majority
  - 48.1148s get d f/48
  - 48.32s partition b | a c d
  - 48.5215s delete b f/84
  - 48.9686s set delay 108.7ms..521.6ms
  - 49.0328s set delay 7.6ms..16.4ms
  - 49.1741s delete b f/49 ack=2
  - 49.295s delete b f/37
  - 49.2985s set delay 66.3ms..249ms
  - 49.4533s crash d
  - 49.5003s restart d
  - 49.8637s heal
  - 49.9673s get d f/15
  - 50.1392s restart c
  - 50.2618s put c h/3 v98.1 ack=majority
  - 50.6837s put d h/1 v99.1 ack=2
  - 50.7029s crash b
  - 51.4081s put d h/3 v100.1 ack=majority
  - 51.4081s put c h/3 v100.2
  - 51.7019s restart b
  - 52.1675s crash d
  - 52.2024s put c h/1 v99.2
  - 52.4781s delete b f/36 ack=2
  - 52.7138s put b h/3 v102.1
  - 53.2362s delete b f/28 ack=majority
  - 53.2508s put c f/28 v103.1
  - 53.4356s restart a
  - 53.4867s crash b
  - 53.5954s restart b
  - 53.8785s put b f/104 v104.1
  - 54.4549s get c f/48
  - 54.7399s put a f/106 v106.1 ack=2
  - 55.0377s delete a h/3
  - 55.3829s crash b
  - 55.414s restart d
  - 55.6595s restart b
  - 55.7226s put b f/108 v108.1
  - 55.9517s put c h/3 v109.1 ack=majority
  - 56.0826s cut b -> c
  - 56.0826s cut a -> c
  - 56.0826s cut c -> b
  - 56.0826s cut c -> a
  - 56.3564s put b h/2 v110.1
  - 56.3564s put c h/2 v110.2
  - 57.4288s delete b f/28
  - 57.642s get c h/3
  - 57.8923s set delay 7.6ms..16.4ms
  - 58.3132s put d h/3 v113.1 ack=2
  - 58.3538s delete d f/17 ack=2
  - 58.7689s delete a f/57%3Fa%23b%252F%20c
  - 59.2523s delete c h/3 ack=majority
  - 59.5597s heal
  - 59.7896s delete d f/37
  - 59.7897s put a f/37 v117.1
