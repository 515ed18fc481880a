about: >
  Workers wait at three nodes. Each job goes to one of them, in the order in which they came.

cluster:
  nodes: a b c

timeline:
  - 3s redis c BLPOP jobs 9 is "jobs 1"
  - 3200ms redis a BLPOP jobs 9 is "jobs 2"
  - 3400ms redis b BLPOP jobs 9 is "jobs 3"
  - 3600ms redis b RPUSH jobs 1
  - 3700ms redis c RPUSH jobs 2 3
  - 6s redis a RPUSH jobs 4 5 6
  - 7s redis a LPOP jobs
  - 7s redis b LPOP jobs
  - 7s redis c LPOP jobs
  - 8s redis a LLEN jobs is 0
  - 8s redis b LLEN jobs is 0
  - 8s redis c LLEN jobs is 0
  - 9s redis b BLPOP jobs 1 is "(nil)"
