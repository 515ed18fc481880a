about: >
  Two members join while a hears nothing. Then a and b can exchange messages for a moment. If a counted the confirmation of
  b, which already knows the new members, it would have a majority of three. The other three are a majority of five, and none
  of them has the write.

seed: 2

cluster:
  nodes: a b c
  later: d e
  config: { suspect_timeout: 60s, sync_interval: 5s, catchup_interval: 5s }

network: { delay: 1ms..3ms }

timeline:
  - 3s    put a color red ack=3
  - 4s    isolate a
  - 4.1s  join d
  - 4.1s  join e
  - 9s    put a color blue ack=majority
  - 10s   heal
  - 10s   partition a b | c d e
  - 10.6s isolate b
  - 10.7s get c color read=majority
  - 10.7s get d color read=majority
  - 12s   heal

check:
  - replicas agree within 30s
  - get everywhere color is blue
