about: >
  Node d holds no data. It forwards a read that has to wait, restarts, and forwards a read of another key. Both
  replies reach the second process.

cluster:
  nodes: a b c d
  config:
    placement: =1x3@role=data
  labels: { a: role=data, b: role=data, c: role=data }

timeline:
  - 5s put a alice 1 ack=majority
  - 5s put a bob 2 ack=majority
  - 7s cut a -> b
  - 7s cut a -> c
  - 7s cut b -> a
  - 7s cut b -> c
  - 7s cut c -> a
  - 7s cut c -> b
  - 7s crash d
  - 7s restart d
  - 7050ms get d alice read=majority
  - 7100ms crash d
  - 7100ms restart d
  - 7150ms get d bob read=majority
  - 7200ms heal
  - 10s stop workload
