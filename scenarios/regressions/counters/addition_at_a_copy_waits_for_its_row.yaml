about: >
  A node that still copies asks a peer for a row before it adds the element. The check must not expect the write in the turn that has
  planned it.
seed: 5

cluster:
  nodes: [a, b, c]

timeline:
  - 199ms drop 1st member-table c -> a
  - 199ms drop 1st member-table c -> b
  - 200ms drop 1st handshake a -> c
  - 200ms drop 2nd pull b -> c
  - 200ms drop 1st step-end c -> a
  - 200ms redis c ZADD h/1 5 mmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmx
  - 800ms clog a
  - 3.8s redis b ZADD h/1 8796093022208 cell
