about: >
  Node a reads from two nodes while b restarts. It must ask b again. Only that read can bring it the new value.
seed: 1

cluster:
  nodes: a b

timeline:
  - 3s    put b color red
  - 4s    drop every push b -> a
  - 4s    drop every pull a -> b
  - 4s    drop every sync-message b -> a
  - 5s    put b color blue
  - 6s    crash b
  - 6.1s  get a color read=2
  - 6.3s  restart b
  - 10s   expect get a color is blue
  - 11s   heal
