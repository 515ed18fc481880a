about: >
  Two new nodes list each other and a member as seed nodes, and reach only each other. They know no quorum, so they confirm no write
  for a majority. The members could not find it.

cluster: { nodes: a b c, later: d e }

timeline:
  - 0s configure d seed_nodes a,e
  - 0s configure e seed_nodes a,d
  - 3s put a k old ack=3
  - 4s partition a b c | d e
  - 5s join d
  - 5s join e
  - 10s put d k new ack=majority is 504
  - 20s get a k read=majority
  - 25s heal
