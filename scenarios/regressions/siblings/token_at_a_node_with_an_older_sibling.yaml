about: >
  A client reads blue, which has replaced red, and writes green at a node that still has red. Its token must replace red there.

cluster:
  nodes: a b c
  config: { policies: k=siblings }

timeline:
  - 2s put a k red
  - 3s isolate c
  - 4s get b k
  - 5s put b k blue saw=last
  - 6s get b k
  - 7s put c k green saw=last
  - 8s expect get c k is green

check:
  - get everywhere k is green
