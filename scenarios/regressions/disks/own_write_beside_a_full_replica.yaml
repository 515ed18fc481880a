about: >
  The disk of d is full, and d has an old value of a key. The write of a client of c went to another replica, but its reads still
  went to d.

cluster:
  nodes: a b c d
  labels: { d: site=d }
  config: { disk_size: 400000, small_disk: d, placement: [=16x3, film/=1x1@site=d] }

timeline:
  - 12s redis c SET qc3x 1 is OK
  - 20s put d film/1 v size=325000 expect 200
  - 22s put d film/2 v expect 503
  - 24s redis c SET qc3x longer-value and GET qc3x is longer-value
  - 26s redis c MSET qc3x again other 1 and GET qc3x is again
  - 30s delete d film/1
