about: >
  The last member of a cluster restarts. It waited for a member table, which nobody sends, and never collected a
  tombstone again.

cluster:
  nodes: a b
  config: { tombstone_grace: 200ms }

timeline:
  - 3s redis a HSET k x 1
  - 4s leave a
  - 10s crash b
  - 10s restart b
  - 20s redis b DEL k is 1
