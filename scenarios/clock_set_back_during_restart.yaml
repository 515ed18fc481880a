about: >
  Two clocks are set back while their nodes are off, one by an hour and one by a day, as after a dead battery.
  Both nodes rejoin, because restarts are counted and not read from a clock. Their new writes win over their
  old ones and over a delete. Later the clocks are corrected during operation. Hazards: C9.

cluster:
  nodes: a b c

network:  { delay: 1ms..20ms, loss: 5% }
workload: { clients: 2, keys: 20, rate: 20/s, mix: put 6 get 3 delete 1 }

# A node refuses writes during its first copy, so the steps begin after it.
clocks: { compared: false }

timeline:
  - 4s    put a k/1..30
  - 5s    put b color red
  - 7s    crash b
  - 7.2s  jump b -1h
  - 7.5s  restart b                # before failure detection
  - 9s    put b color green        # by its clock, an hour before the previous write
  - 10s   delete b k/1
  - 12s   crash b
  - 12s   crash c
  - 12.5s jump c -24h
  - 21s   restart c                # after failure detection, with a clock one day behind
  - 23s   put c color blue
  - 24s   put c k/31..40
  - 25s   restart b
  - 28s   delete c k/2
  - 29s   put b late yes
  - 31s   crash a                  # the only node with a correct clock
  - 34s   put c alone yes
  - 36s   jump b +1h
  - 38s   restart a
  - 40s   jump c +24h
  - 41s   put b color white
  - 45s   stop workload

check:
  - replicas agree within 20s
  - get everywhere color is white
  - get everywhere late is yes
  - get everywhere alone is yes
  - get everywhere k/1 is absent
  - get everywhere k/2 is absent
  - count everywhere k/ is 38
