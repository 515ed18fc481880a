about: >
  After a change of the rules, the new owner of a partition began to serve it with no data. It took the replica of the old
  owner for another empty one, because the copies of neither counted yet.
seed: 2

cluster:
  nodes: [a, b, c]

network: { delay: 1ms..5ms }
disks: { persist: 1ms..5ms, past_starts: 1000000 }

timeline:
  - 0s place =1x1 h/1=1@site=x
  - 10s place =4x1 h/1=1@site=x
  - 10.01s crash a
  - 10.01s restart a
  - 11.01s crash b
