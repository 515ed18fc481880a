about: >
  Clients write so quickly that their writes share pushes. The writer's power fails while some of them wait, and it
  stops in order while others do. No acknowledged write is lost.

cluster:
  nodes: a b c

workload: { clients: 2, keys: 20, rate: 400/s, mix: put 8 delete 2 }

timeline:
  - 1.2s crash a
  - 1.3s restart a
  - 1.6s put b last word
  - 1.602s stop b
  - 1.7s stop workload
  - 9s restart b

check:
  - replicas agree within 30s
  - get everywhere last is word
