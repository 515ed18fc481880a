about: >
  Two nodes whose members have all left are clusters of their own until they meet. The judge must not owe the majority write of one to the
  majority read of the other.
seed: 2

cluster:
  nodes: [a, b]

disks: { persist: 1ms..5ms, on_crash: lose unpersisted, spikes: 0%, past_starts: 1 }

timeline:
  - 0s partition a | b
  - 100ms put b k1 v1 ack=majority
  - 110ms get a k1 read=majority
