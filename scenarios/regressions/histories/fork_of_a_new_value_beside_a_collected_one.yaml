about: >
  One node still holds a deleted history when a new value begins and forks. The others must not take the old edits back for that fork:
  they arrive in parts, and without their delete they would stay as branches.
seed: 1
last_phase: hold

cluster:
  nodes: [a, b, c]
  config:
    probe_interval: 200ms
    suspect_timeout: 1s
    gossip_interval_min: 1s
    gossip_interval_max: 2s
    sync_interval: 300ms
    catchup_interval: 1s
    tombstone_grace: 1s
    policies: c/=counter cell/c/=counter h/1=siblings h/2=history:prefer-network h/4=history:network-over-local h/5=siblings h/6=history:fail h/8=history:prefer-local
    stream_credit: 1

network: { delay: 1ms..5ms, loss: 0%, duplicate: 0%, corrupt: 0%, late: 1.5%, burst: 1, bandwidth: unlimited }
clocks:
  b: { skew: +113ms, granularity: 1ms, drift: 0ppm }
  c: { skew: +39ms, granularity: 1ms, drift: 0ppm }
disks: { persist: 1ms..3ms, on_crash: lose unpersisted, spikes: 0%, past_starts: 0 }

timeline:
  - 426ms delete a h/1
  - 906.4ms put b h/5 v1.1 saw=last
  - 1.4016s put a f/2 v2.2
  - 1.4703s put b c/1 +4
  - 2.1148s put b h/4 v3.1
  - 2.4922s delete b f/2
  - 3.1315s put c c/3 +6
  - 3.3228s put a c/1 +6
  - 3.6193s put a h/1 v6.1 saw=last
  - 3.6864s cut a -> b
  - 3.6864s cut a -> c
  - 4.6303s put c f/8 v8.1
  - 4.6854s heal
  - 5.8133s put b h/2 v11.1
  - 5.8166s put a h/2 v11.2 offset=5
  - 6.2275s put c h/2 v11.1
  - 6.8064s mode c read-only
  - 7.4267s mode c normal
  - 7.7648s delete c h/4
  - 8.3976s crash b
  - 8.463s restart b
  - 8.5771s put a h/4 v16.1
  - 8.6286s set delay 1ms..300.9ms
  - 8.7078s get c f/14 read=2
  - 8.9221s delay 1st message b -> c by 141.9ms
  - 8.9707s crash b mid-send
  - 9.0198s restart b
  - 9.0236s crash a mid-send
  - 9.0462s crash c mid-send
  - 9.0523s restart c
  - 9.081s restart a
  - 9.2444s delete c h/5
  - 9.2455s delete b h/5
  - 9.2998s delay 1st message b -> a by 33.2ms
  - 9.3138s crash b mid-send
  - 9.3298s restart b
  - 9.3623s delay 1st message b -> a by 351ms
  - 9.3855s crash a
  - 9.3865s restart a
  - 9.4134s delay 1st message c -> b by 66.6ms
  - 9.4178s crash b after-sync
  - 9.4375s restart b
  - 9.4772s crash c
  - 9.4782s restart c
  - 9.7503s crash b mid-send
  - 9.7839s restart b
  - 9.7894s delay 1st message c -> b by 102.7ms
  - 9.8395s crash c mid-send
  - 9.8593s restart c
  - 9.8937s put a c/1 +5
  - 9.9382s crash b
  - 9.9392s restart b
  - 10.2885s put c f/19 v19.1
  - 10.4812s put c h/2 v20.1 offset=8
  - 10.4813s put a h/2 v20.2
  - 10.7205s delay 1st message c -> b by 147ms
  - 10.7584s crash c mid-send
  - 10.8072s restart c
  - 10.8397s delay 1st message b -> c by 382.6ms
  - 10.852s crash c mid-send
  - 10.8579s restart c
  - 11.2421s crash a mid-send
  - 11.2425s put c f/21 v21.1
  - 11.2506s restart a
  - 11.7581s crash c
  - 12.2236s restart c
  - 12.3019s crash b after-sync
  - 12.3305s restart b
  - 12.3998s crash b
  - 12.4008s restart b
  - 12.6959s crash c mid-send
  - 12.7064s restart c
  - 12.8237s crash b after-sync
  - 12.8315s restart b
  - 12.8914s delay 1st message a -> b by 210.7ms
  - 12.9128s crash b
  - 12.9138s restart b
  - 13.0405s crash a mid-send
  - 13.0863s restart a
  - 13.5314s crash b mid-send
  - 13.5695s set delay 1ms..5ms
  - 13.5862s restart b
  - 15.8334s slow a x54
  - 15.9004s slow a x1
  - 16.7785s partition c | b a
  - 17.8622s delete b h/1
  - 18.1296s put a f/36 v36.1
  - 18.238s put a c/1 +5
  - 18.4275s put b h/7 v37.1
  - 20.6425s delete b h/2
  - 22.0839s heal
  - 22.1736s put c f/45 v45.1 ack=2
  - 22.3385s crash a
  - 22.4917s partition b | c a
  - 22.8s delete c h/5
  - 23.8519s delete b f/36
  - 23.902s restart a
  - 24.2493s delete a h/5
  - 24.6208s delete a f/30
  - 24.6208s delete c f/30
  - 25.3478s put a f/51 v51.2
  - 25.3906s heal
  - 26.448s put a c/2 +9
  - 28.1173s slow a x85
  - 28.7323s slow a x1
  - 28.8979s put b h/2 v56.1 ack=majority
  - 29.3071s put a f/59 v59.2
  - 29.4233s set delay 1ms..300.9ms
  - 29.4601s delay 1st message a -> b by 65ms
  - 29.4921s crash a
  - 29.4924s crash b mid-send
  - 29.4931s restart a
  - 29.5234s restart b
  - 30.0554s crash a mid-send
  - 30.0606s restart a
  - 30.1308s crash a
  - 30.1632s restart a
  - 30.2787s partition b | c a
  - 30.518s crash a mid-send
  - 30.5334s crash c mid-send
  - 30.5357s restart a
  - 30.5979s restart c
  - 31.0262s get a h/4
  - 31.0724s crash b
  - 31.0734s restart b
  - 31.1319s crash b
  - 31.1329s restart b
  - 31.2983s put a h/1 v63.1 saw=last
  - 31.3928s crash c after-sync
  - 31.4073s restart c
  - 31.6467s crash c mid-send
  - 31.6488s crash b mid-send
  - 31.656s restart c
  - 31.6907s restart b
  - 31.9648s crash c
  - 31.9658s restart c
  - 32.2636s put c c/3 100
  - 34.1586s crash c
  - 34.1596s restart c
  - 34.2521s crash c
  - 34.2531s restart c
  - 34.3642s set delay 1ms..5ms
  - 34.413s put b h/2 v68.1 offset=2
  - 34.883s get c h/7 read=2
  - 35.5286s delete c h/5
  - 37.1265s put c f/75 v75.1
  - 37.231s put c h/2 v68.2 offset=2
  - 37.612s put a h/5 v76.1
  - 39.5606s put b c/1 +7
  - 40.5738s put c c/2 +3
  - 40.6265s heal
  - 40.9453s put a f/81 v81.1
