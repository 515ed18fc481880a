about: >
  Node b has just started, and lets a answer for a hash. The clock of a has passed its deadline. The checks must accept it. Found
  by seed 8711429.
seed: 8711429

cluster:
  nodes: [a, b]
  config:
    tombstone_grace: 1s
clocks: { compared: false }

timeline:
  - 3s redis b HSET idle x 1 and EXPIRE idle 9000
  - 4s redis b HSET used x 1 and EXPIRE used 9000
  - 5s skew a +86400s
  - 6s redis a HSET used w 2
  - 19.994s crash b before-sync
  - 20s redis b HLEN idle
  - 20.294s restart b
  - 20.306s redis b HLEN used
  - 20.336s redis b EXISTS used
  - 20.579s redis b PEXPIRETIME used
  - 21s redis b HLEN used
  - 22s skew a +0s
  - 25s redis a DBSIZE
  - 26s redis a HGET idle x
  - 27.337s leave b
  - 27.352s redis b EXISTS idle
  - 27.389s redis b HGETALL idle
  - 27.439s redis b HLEN idle
