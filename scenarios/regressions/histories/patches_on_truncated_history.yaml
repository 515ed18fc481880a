about: >
  A removed node returned with patches on a history that the others had truncated. The others took back only
  part of the base of these patches, so the replicas never agreed. This is the complete random run of seed
  13401.
name: patches_on_truncated_history
seed: 13401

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
    tombstone_grace: 200ms
    policies: h/2=history:prefer-local h/6=history:prefer-network
    stream_credit: 400
    buggify: drop-pull

network: { delay: 1ms..5ms, loss: 0%, duplicate: 0%, corrupt: 0%, tail: 0%, burst: 1, bandwidth: unlimited }
clocks:
  skew: +0s
  granularity: 1ms
  drift: 0ppm
disks: { persist: 1ms..5ms, on_crash: lose unpersisted, spikes: 0% }

timeline:
  - 482.2ms put a f/0 v0.1 ttl=1.9904s
  - 1.1821s put c f/0 v0.2
  - 1.4063s get a h/2
  - 1.5547s put a h/2 v2.1
  - 1.5547s put c h/2 v2.2 offset=0
  - 2.5929s put b h/2 v3.1
  - 3.0195s put a h/3 v4.1
  - 3.2579s put c h/1 v5.1
  - 3.7078s put c h/2 v6.1
  - 3.8995s put b h/4 v7.1
  - 4.0127s put c h/4 v7.1
  - 4.8588s put c h/2 v8.1 offset=1
  - 4.8588s put a h/2 v8.2 offset=0
  - 5.5564s get c f/0
  - 6.0695s get b h/5
  - 6.455s put a h/8 v11.1
  - 6.4551s put b h/8 v11.2
  - 7.1307s put b h/8 v11.1
  - 7.5372s put a h/6 v12.1 offset=7
  - 7.5372s put c h/6 v12.2 offset=6
  - 8.3869s get c h/6
  - 8.6522s put b f/14 v14.1
  - 9.6583s put c h/7 v15.1
  - 9.9422s put c h/1 v16.1
  - 10.3751s put c h/4 v17.1
  - 10.3751s put b h/4 v17.2
  - 11.1898s put a h/3 v18.1
  - 11.2794s put c f/14 v14.2
  - 11.7251s put c f/19 v19.1
  - 11.7276s put a f/19 v19.2
  - 12.2211s put c h/2 v20.1 offset=6
  - 12.2211s put a h/2 v20.2 offset=3
  - 12.9928s put b h/2 v21.1
  - 13.7229s put b h/8 v22.1
  - 14.0741s get c h/8
  - 14.1474s put a h/8 v24.1 ttl=6.3751s
  - 14.5308s get b h/7
  - 14.9953s put b f/26 v26.1
  - 14.9954s put a f/26 v26.2
  - 15.0858s put a f/26 v26.1
  - 16.2305s put b _ts%3A27%3Af/27 v27.1
  - 16.7947s put c h/2 v28.1
  - 17.2087s put c h/6 v29.1 offset=4
  - 17.2109s put a h/6 v29.2
  - 17.8276s put c h/3 v30.1
  - 18.3392s put a h/3 v31.1
  - 18.4691s put b h/3 v31.2 ttl=17.2145s
  - 19.0251s put b h/3 v32.1
  - 19.3831s put b h/5 v33.1
  - 19.3831s put c h/5 v33.2
  - 20.1638s get b h/5
  - 20.4906s put c h/5 v35.1 ttl=46.8672s
  - 20.9213s join d
  - 21.08s get d h/3
  - 21.2799s put b h/8 v37.1
  - 21.9117s put d h/3 v38.1
  - 22.0697s put d h/7 v39.1
  - 22.0709s put c h/7 v39.2
  - 22.9634s get b h/2
  - 23.266s put d f/41 v41.1
  - 24.0161s get d h/8
  - 24.1279s delete c h/1
  - 24.5835s put c f/44 v44.1
  - 25.2527s put d f/44 v44.2
  - 25.3926s put c h/5 v45.1
  - 25.5035s cut d -> a
  - 25.5035s cut d -> b
  - 25.5035s cut d -> c
  - 25.8439s put b h/1 v46.1
  - 25.8439s put d h/1 v46.2
  - 26.6856s put d h/1 v47.1
  - 26.6856s put c h/1 v47.2
  - 26.9752s crash d
  - 27.1934s put b h/7 v48.1
  - 27.1934s put d h/7 v48.2
  - 28.2229s remove d
  - 28.2663s put a h/7 v48.1
  - 28.4214s put b h/6 v49.1 offset=4
  - 29.1377s put c h/7 v50.1
  - 29.4977s put c h/2 v51.1
  - 29.4978s put a h/2 v51.2
  - 30.2885s get c h/3
  - 30.3076s restart d
  - 30.6541s get d f/41
  - 30.8106s put a f/54 v54.1
  - 31.3205s get c h/7
  - 31.6165s get c h/8
  - 32.2907s get b h/5
  - 32.5038s put c h/2 v58.1 offset=8
  - 32.5039s put a h/2 v58.2
  - 33.4718s put b f/59%3Fa%23b%252F%20c v59.1
  - 33.4719s put a f/59%3Fa%23b%252F%20c v59.2
  - 34.2753s put c h/2 v60.1 offset=0
  - 34.2754s put d h/2 v60.2
  - 35.0416s get b _ts%3A27%3Af/27
  - 35.1806s put a f/62 v62.1
  - 35.8584s put d h/4 v63.1
  - 36.2369s get d h/7
  - 36.4645s put d h/3 v65.1
  - 36.9184s get a h/6
  - 37.0806s get b h/1
  - 37.5371s put d h/4 v68.1
  - 38.0875s put a h/6 v69.1
  - 38.3472s put a h/1 v70.1
  - 38.3472s put b h/1 v70.1
  - 38.3473s delete c h/1
  - 39.7243s put c h/2 v71.1 offset=8
  - 39.9401s put b h/1 v72.1
  - 40.42s put a h/7 v73.1
  - 40.7844s put a f/74 v74.1
  - 40.7845s put d f/74 v74.2
  - 41.4846s put a h/2 v75.1 offset=8
  - 42.4918s put d h/3 v76.1
  - 42.494s put a h/3 v76.2
  - 43.3278s put d h/4 v77.1
  - 43.3278s put a h/4 v77.2
  - 43.8781s put d h/5 v78.1
  - 44.4626s get b h/2
  - 44.7228s put a h/4 v80.1
  - 45.1617s put c h/2 v75.2 offset=0
  - 45.2313s put c h/3 v81.1
  - 45.9634s put d h/8 v82.1
  - 46.1917s put a h/4 v83.1 ttl=53.1691s
  - 46.2996s put a h/3 v81.1
  - 47.2525s put b h/4 v84.1
  - 47.4331s put b h/4 v83.1 ttl=53.1691s
  - 47.4733s put c h/5 v85.1
  - 48.3429s put b h/7 v86.1 ttl=54.1976s
  - 48.8478s put d h/5 v85.1
  - 48.9773s put b h/6 v87.1-xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx
  - 49.3492s put d h/4 v88.1
  - 50.1012s get c h/1
  - 50.3815s put a f/90 v90.1
  - 50.6059s get d h/2
  - 50.8989s get a _ts%3A27%3Af/27
  - 51.242s put d h/7 v86.2
  - 51.4268s put d h/1 v93.1
  - 52.149s put c h/7 v94.1
  - 53.0176s put d h/8 v95.1 ttl=1.4357s
  - 53.0177s put c h/8 v95.2
  - 53.7178s get c h/3
  - 54.3277s put b f/97 v97.1
  - 54.3278s put d f/97 v97.2
  - 55.0853s put a h/1 v93.2
  - 55.1551s put d h/4 v98.1
  - 55.1563s put b h/4 v98.2
  - 55.4268s put a h/7 v94.2
  - 55.8464s put d h/6 v99.1 offset=7
  - 56.4672s put a h/2 v100.1
  - 56.632s put a h/6 v99.1 offset=7
  - 57.125s put d h/2 v100.1
  - 57.349s put a h/3 v101.1
  - 57.349s put c h/3 v101.2
  - 58.1692s get c h/3
  - 58.6084s put d f/103 v103.1
  - 59.0325s put a h/2 v104.1 offset=2
  - 59.0326s put b h/2 v104.2 offset=2
  - 59.0828s put c h/2 v104.1 offset=2
