about: >
  Workers wait at three nodes. Each job goes to one of them. Those of one node are served in order.

cluster:
  nodes: a b c

timeline:
  - 3s redis c BLPOP jobs 9 is "jobs 1"
  - 3200ms redis c BLPOP jobs 9 is "jobs 2"
  - 3400ms redis b RPUSH jobs 1 2
  - 5s redis a BLPOP jobs 9
  - 5s redis b BLPOP jobs 9
  - 5s redis c BLPOP jobs 9
  - 5200ms redis b RPUSH jobs x y z
  - 6s redis a RPUSH jobs 4 5 6
  - 7s redis a LPOP jobs
  - 7s redis b LPOP jobs
  - 7s redis c LPOP jobs
  - 8s redis a LLEN jobs is 0
  - 8s redis b LLEN jobs is 0
  - 8s redis c LLEN jobs is 0
  - 9s redis b BLPOP jobs 1 is "(nil)"
