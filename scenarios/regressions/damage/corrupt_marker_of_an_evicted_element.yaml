about: >
  The only marker of an evicted element is corrupt, so a peer brings the element back. The checks must not take it for removed.
  Found by seed 8007609.
seed: 8007609

cluster:
  nodes: [a, b]
  config:
    cache_limits: "page/=64KiB"

timeline:
  - 10ms delay 2nd pull b -> a by 100ms
  - 10ms redis a HSET page/3 x 1 and EXPIRE page/3 18000
  - 1.01s isolate b
  - 1.01s put b page/4 v size=70000
  - 2.01s delay 1st gossip a -> b by 1s
  - 2.01s delay 1st handshake b -> a by 1s
  - 2.01s delay 1st ping b -> a by 1s
  - 2.01s corrupt b page/3%00%01hx
  - 2.01s heal
  - 2.11s redis b EXISTS page/1 page/2 page/3
