about: >
  The patch v53.1 of h/4 joins two heads, and one of them is lost with a's disk. A full write covers the other. It must still
  count as a checkpoint once that head is truncated, or the replicas differ. Found by seed 18803425 of random-dense.
seed: 18803425

cluster:
  nodes: [a, b]
  config:
    probe_interval: 200ms
    suspect_timeout: 1s
    gossip_interval_min: 1s
    gossip_interval_max: 2s
    sync_interval: 2s
    catchup_interval: 1s
    tombstone_grace: 3s
    policies: h/4=history:network-over-local h/5=siblings h/6=history:local-over-network
    stream_credit: 4000
    buggify: compare-always

network: { delay: 28.4ms..32.4ms, loss: 6.4%, duplicate: 0%, corrupt: 0%, tail: 0%, burst: 17, bandwidth: unlimited }
clocks:
  skew: +0s
  granularity: 100ms
  drift: 0ppm
  a: { skew: +0s, granularity: 100ms, drift: 215ppm }
  b: { skew: +0s, granularity: 100ms, drift: 140ppm }
disks: { persist: 1ms..6.4ms, on_crash: lose unpersisted, spikes: 0%, past_starts: 100 }

timeline:
  - 0s place =1x3
  - 486.8ms put a h/4 v0.1
  - 782.8ms watch b t/
  - 1.4258s put b f/2 v2.1
  - 1.891s put a f/3 v3.1
  - 1.8911s put b f/3 v3.2
  - 2.5904s put a h/3 v4.1
  - 2.8082s clog a
  - 2.8592s unclog a
  - 3.3956s expire b cell/c/renewed 19.1363s
  - 3.4161s add b cell/c/renewed 2
  - 3.4311s put a h/1 v6.1
  - 3.5921s put b h/1 v6.1
  - 4.1633s add a cell/reset 1
  - 4.18s put a cell/reset 2199023255552
  - 4.4597s partition b | a
  - 4.8437s get a f/3
  - 5.8517s list a h/ reverse
  - 8.7237s heal
  - 11.3928s add b cell/limit 4
  - 11.4597s partition b | a
  - 11.513s heal
  - 12.6492s put b f/19 v19.1
  - 12.6493s put a f/19 v19.2
  - 13.2997s add a cell/mixed 4
  - 13.8569s clog b
  - 14.1601s partition b | a
  - 14.1738s heal
  - 15.8559s unclog b
  - 16.0732s clog a
  - 16.4694s partition a | b
  - 17.3551s unclog a
  - 17.408s set loss 43.5%
  - 17.4694s heal
  - 17.608s set loss 6.4%
  - 17.6353s expire a cell/mixed never
  - 17.7045s put b cell/session 8796093022208
  - 17.9307s put a h/5 v26.1 saw=last
  - 18.8572s partition b | a
  - 19.0714s heal
  - 19.1094s partition b | a
  - 19.2254s crash a on member-table
  - 19.336s heal
  - 21.7789s partition a | b
  - 22.1157s restart a
  - 27.7789s heal
  - 28.3402s delete b f/24
  - 28.6775s expire b cell/session never
  - 28.8081s put a h/4 v41.1 offset=8
  - 28.8081s put b h/4 v41.1 offset=8
  - 29.7221s apply b put t/20 call20 and put t/21 call21 and put t/22 call22
  - 31.7535s put b h/1 v45.1
  - 31.7814s put a h/1 v45.2
  - 31.8989s put b h/4 v41.2 offset=4
  - 32.7189s put a h/5 v46.1 saw=last
  - 34.0632s read a u/2
  - 34.5483s apply a put t/11 call11 and put u/1 call10 ttl=7.6829s if=absent
  - 34.9029s put a f/50 v50.1
  - 35.8282s add a cell/mixed 1 ttl=998.3ms
  - 36.7049s put a h/4 v53.1 offset=4
  - 37.2007s crash a on sync-message
  - 37.6364s put b f/55 v55.1
  - 37.6432s put a f/55 v55.2
  - 38.3827s partition a | b
  - 39.7706s set loss 14.2%
  - 39.8486s heal
  - 42.2297s put b h/4 v62.1 offset=4
  - 42.7392s partition a | b
  - 42.8523s heal
  - 43.1923s set loss 6.4%
  - 45.3214s restart a
  - 45.5794s put a h/4 v67.1 offset=2
  - 46.2309s list a "" limit=7
  - 47.097s partition b | a
  - 47.1471s heal
  - 47.5149s put a h/1 v69.1
  - 48.5153s put b h/4 v67.2
  - 48.5429s crash a
  - 49.2104s clone b a
  - 49.6627s delete b h/4
  - 49.8779s restart a
  - 50.0721s partition a | b
  - 50.1231s heal
  - 57.4221s clog a
  - 57.8406s unclog a
