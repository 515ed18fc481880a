about: >
  Two shops reach only their hub, over slow links. One makes jobs, and both take them.

cluster:
  nodes: a b c

sites:
  links: [b c -> a rate=128kbit rtt=700ms]

timeline:
  - 60s redis b MULTI and HSET one f v and RPUSH jobs one and EXEC
  - 70s redis b HSET two f v and RPUSH jobs two
  - 80s redis c LPOP jobs and EXISTS <item> is 1
  - 80s redis b LPOP jobs and EXISTS <item> is 1
  - 90s redis c LPOP jobs is "(nil)"
