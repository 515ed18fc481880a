about: >
  A client writes with a token from which collected versions were omitted. The write also replaces what those
  versions had replaced. The check reported that it replaced a sibling that the client had not read.
name: token_without_collected_versions
seed: 533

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
    policies: h/1=siblings h/5=siblings h/6=history:network-over-local
    stream_credit: 1

network: { delay: 0.8ms..32.8ms, loss: 0%, duplicate: 0%, corrupt: 0.007, tail: 0%, burst: 1, bandwidth: 250000 }
clocks:
  compared: false
  skew: +0s
  granularity: 100ms
  drift: 0ppm
  a: { skew: +7.372s, granularity: 100ms, drift: 459ppm }
  b: { skew: +29ms, granularity: 100ms, drift: 259ppm }
  c: { skew: -34ms, granularity: 100ms, drift: 177ppm }
disks: { persist: 1ms..189.6ms, on_crash: lose unpersisted, spikes: 0.2% }

timeline:
  - 827.4ms put a h/6 v1.1 offset=7
  - 838.9ms put a h/6 v1.2 offset=1
  - 1.3382s put a h/6 v2.1 offset=4
  - 1.6651s put a h/5 v3.1 saw=last
  - 2.3852s put c h/1 v6.1 saw=last
  - 2.3852s put a h/1 v6.2 saw=last
  - 2.953s put c h/4 v7.1
  - 3.3748s delete a h/1 saw=last
  - 4.2619s put a h/5 v11.1
  - 4.4864s put b h/4 v12.1
  - 5.0016s put a f/13 v13.1
  - 5.4106s put c h/3 v14.1
  - 5.4107s put b h/3 v14.2
  - 5.8405s put b f/15 v15.1
  - 6.0584s put c h/4 v12.2
  - 6.3028s put a h/5 v17.1
  - 6.3955s delete a h/5
  - 6.7033s put a h/1 v18.1 saw=last
  - 6.9575s crash a
  - 7.2004s put c h/6 v19.1
  - 7.2004s put b h/6 v19.2 offset=5
  - 7.5098s put c h/3 v20.1
  - 7.6279s set delay 276.5ms..1.1537s
  - 7.8935s put c h/2 v21.2
  - 7.9493s clone c a
  - 8.6517s delete c h/3
  - 8.9412s restart a
  - 8.9512s delete c h/1
  - 9.0878s delete b h/1
  - 9.4619s delete b h/2
  - 9.7711s get a h/5
  - 9.996s put a h/1 v27.1 saw=last
  - 10.421s put c h/2 v28.1
  - 10.531s set delay 0.8ms..32.8ms
  - 10.9757s put a h/5 v31.1 saw=last
  - 11.8654s put c h/6 v34.1
  - 12.4043s put c h/6 v35.1 offset=3
  - 12.5043s crash a
  - 12.6469s put c h/5 v36.2
  - 12.703s put c h/5 v36.1 saw=last
  - 12.7043s restart a
  - 13.2563s put b h/6 v35.1 offset=3
  - 13.4042s put a f/37 v37.1
  - 13.6373s put a h/6 v34.1
  - 14.2476s put a f/39 v39.1
  - 14.7348s put a h/3 v40.1
  - 14.8499s skew c +32.193s
  - 15.2542s put a h/5 v42.1 saw=last
  - 15.555s put c h/4 v43.1
  - 15.8264s put b h/1 v44.1
  - 15.8603s set loss 29.2%
  - 16.1639s put a h/6 v45.1
  - 16.1639s put b h/6 v45.1
  - 16.867s put c f/46 v46.1
  - 17.0506s put a h/3 v47.1
  - 17.1881s put b f/39 v39.2
  - 17.1911s put b h/6 v48.2
  - 17.6941s put a h/1 v44.2
  - 17.7443s put a h/2 v49.1
  - 18.1112s put c h/1 v50.1 saw=last
  - 18.2394s put c h/1 v51.1
  - 18.6558s put b h/4 v52.1
  - 20.3357s get a h/5
  - 20.6367s put b h/5 v58.1
  - 20.6367s put a h/5 v58.2 saw=last
  - 21.1625s put a h/2 v59.1
  - 22.2112s put a h/3 v60.1
  - 22.3891s get a h/1
  - 22.7115s put a h/6 v63.1 offset=5
  - 23.3216s put a h/3 v65.1
  - 23.6917s put a h/5 v66.1 saw=last
  - 23.729s put a h/6 v63.1 offset=5
  - 23.8741s put b f/67 v67.1
  - 24.1741s put a f/68 v68.1
  - 24.3291s put a h/4 v69.1
  - 24.6369s put c f/70 v70.1
  - 25.3397s crash a on probe-request
  - 26.3387s restart a
  - 28.0215s set loss 0%
  - 28.1453s cut a -> b
  - 28.1453s cut b -> a
  - 28.3041s delete b h/6
  - 28.3041s delete a h/6
  - 28.5452s set delay 7.2ms..21.6ms
  - 28.6676s put b h/1 v81.1
  - 28.6888s crash a
  - 28.7913s restart a
  - 28.9735s put b h/6 v82.1 offset=6
  - 29.0987s set delay 0.8ms..32.8ms
  - 29.4873s put b f/84 v84.1
  - 29.8945s set delay 172.7ms..907.7ms
  - 30.0398s delete c h/4
  - 30.3302s put a h/2 v87.1
  - 30.3302s put a h/2 v87.1
  - 30.6945s put b h/5 v88.1
  - 30.7123s put c h/5 v88.2 saw=last
  - 31.398s put a h/6 v89.1 offset=4
  - 31.3981s put c h/6 v89.2 offset=4
  - 31.3981s put b h/5 v90.1
  - 31.4141s put a h/5 v90.2 saw=last
  - 32.0645s put a h/4 v91.1
  - 32.2514s put a h/6 v92.1 offset=6
  - 32.2514s put a h/6 v92.1 offset=6
  - 32.714s put a f/93 v93.1
  - 33.5077s set delay 0.8ms..32.8ms
  - 34.2303s crash c
  - 34.4837s put b f/77 v97.1
  - 34.7806s restart c
  - 34.9806s set delay 272.9ms..301.6ms
  - 35.4842s set delay 0.8ms..32.8ms
  - 35.5825s put a h/4 v99.2
  - 35.6853s put a h/4 v99.1
  - 36.4906s put c h/4 v101.1
  - 37.4778s put b f/104 v104.1
  - 37.7843s put a f/105 v105.1
  - 37.7843s put a h/4 v101.1
  - 38.1018s put a h/2 v106.1
  - 38.1345s put b h/2 v106.2
  - 38.3987s put a f/105 v105.2
  - 38.4003s put b h/2 v106.1
  - 38.7632s put a h/6 v107.1
  - 38.7632s put b h/6 v107.2 offset=2
  - 39.2832s put a h/1 v108.1
  - 39.2874s put c h/1 v108.2 saw=last
  - 39.3189s crash b
  - 39.9735s put a f/109 v109.1
  - 40.2531s put a h/6 v111.1 offset=0
  - 40.6758s put c h/2 v112.1
  - 40.8531s put a h/5 v113.1 saw=last
  - 40.937s restart b
  - 41.1044s put b h/2 v114.1
  - 41.4939s put c h/6 v115.1
  - 41.6787s set loss 100%
  - 41.7691s put a h/6 v116.1
  - 41.8109s set loss 0%
  - 42.8354s delete a h/5 saw=last
  - 43.3354s heal
  - 47.3354s get a h/1
  - 47.3354s put c h/1 v136.1 saw=last
