about: >
  The clock is a year behind the disk, so a deadline lies before the timestamp of an element, which outlives it. The checks must
  accept it. Found by seed 8806621.
seed: 8806621

cluster:
  nodes: [a]

disks: { persist: 1ms..5ms, on_crash: lose unpersisted, spikes: 0%, past_starts: 1000 }
clocks: { compared: false }

timeline:
  - 0s jump a -31536000s
  - 1s redis a SADD k/k x x701
  - 3.06s redis a SREM k/k x
  - 6.32s redis a PEXPIRE k/k 1000
  - 6.32s skew a +0s
