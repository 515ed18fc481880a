about: >
  Node b drops a replica in a turn whose sync fails. The next start finds the drop in the cache, and deletes the rows.
  The oracle of the full world had not seen the drop, and called the keys lost.
seed: 12030010

cluster:
  nodes: [a, b]
  config:
    probe_interval: 200ms
    suspect_timeout: 1s
    gossip_interval_min: 1s
    gossip_interval_max: 2s
    sync_interval: 2s
    catchup_interval: 1s
    tombstone_grace: 200ms
    stream_credit: 400
    buggify: drop-pull

network: { delay: 27.9ms..75.7ms, loss: 0%, duplicate: 0%, corrupt: 0%, tail: 0%, burst: 1, bandwidth: unlimited }
clocks:
  compared: false
  skew: +0s
  granularity: 1ms
  drift: 0ppm
  a: { skew: +0s, granularity: 1ms, drift: 498ppm }
  b: { skew: +15ms, granularity: 1ms, drift: -87ppm }
disks: { persist: 1ms..5ms, on_crash: lose unpersisted, spikes: 0.007, past_starts: 100 }

timeline:
  - 537.1ms put b h/1 v0.1
  - 1.448s put b h/2 v2.1
  - 2.1044s put a h/1 v3.1
  - 8.7164s put b h/1 v19.1
  - 8.7777s put b h/1 v21.1
  - 8.7777s put a h/1 v21.2
  - 9.2284s crash a
  - 9.3024s restart a
  - 9.4008s get a h/1
  - 9.4129s set delay 10.2ms..92.7ms
  - 9.6116s put a h/1 v23.1
  - 9.6685s set delay 27.9ms..75.7ms
  - 9.9577s put b h/2 v24.1
  - 10.1345s set loss 56.5%
  - 10.1382s put a h/2 v24.1
  - 10.5959s set loss 0%
  - 11.2223s crash b
  - 11.4181s partition a | b
  - 12.587s crash a
  - 12.6455s restart a
  - 12.8561s crash a
  - 13.6985s restart a
  - 14.6177s crash a
  - 14.6966s restart a
  - 15.1368s put b h/1 v35.2
  - 15.283s restore b
  - 15.4421s get a h/2
  - 15.7353s put a h/1 v38.1
  - 15.7353s put b h/1 v38.2
  - 16.1341s put a f/39 v39.1
  - 16.1723s put b f/39 v39.2
  - 16.749s put a h/1 v40.1
  - 16.9079s put b c/1 +9
  - 17.4733s put a h/2 v42.1
  - 17.4733s put b h/2 v42.2
  - 17.7512s put b c/2 +1
  - 17.9733s put a h/2 v43.1
  - 17.9947s delete b h/2
  - 18.0763s put b f/36 v36.2
  - 18.4262s put a h/2 v44.1
  - 19.3438s restart b
  - 19.8149s heal
  - 20.1199s crash a io-error
  - 20.2002s put b h/1 v49.1
  - 20.4912s get a h/2
  - 20.5314s restart a
  - 20.646s place =8x1
  - 20.7593s crash b
  - 20.8615s get a h/2
  - 20.9976s partition b | a
  - 21.1528s put a h/2 v52.1
  - 21.2998s get a h/1
  - 21.7346s crash a
  - 21.7346s restart a
  - 21.742s put a h/2 v54.1
  - 21.9507s put a h/1 v55.1
  - 21.9508s put b h/1 v55.2
  - 22.4082s restart b
  - 23.532s put b h/1 v58.1
  - 23.5528s put a c/2 +5
  - 23.5786s put a h/1 v58.2
  - 24.1098s put a f/59 v59.1
  - 24.6037s put a f/60 v60.1
  - 24.62s heal
  - 24.6549s put b f/60 v60.2
  - 24.9221s put b f/59 v59.1
  - 25.167s put a h/2 v61.1
  - 25.219s put b h/2 v61.1
  - 25.8951s put b h/2 v62.1
  - 25.9355s put a h/2 v63.1
  - 26.3793s put b c/1 +5
  - 26.4145s get b h/2
  - 26.4767s cut b -> a
  - 26.5688s put a f/65 v65.1
  - 26.582s put b f/65 v65.2
  - 26.9072s set duplicate 12.2%
  - 26.9819s put a h/1 v57.2
  - 27.2101s freeze b
  - 27.2955s put b h/2 v66.1
  - 27.337s put b f/65 v65.1
  - 27.3619s put a h/2 v66.1
  - 27.9111s put b h/1 v67.1
  - 28.1719s put a h/2 v68.1
  - 28.4083s put a h/2 v69.1
  - 28.4084s put b h/2 v69.2
  - 28.4757s heal
  - 29.1702s crash b io-error
  - 29.1951s put a h/2 v70.1
