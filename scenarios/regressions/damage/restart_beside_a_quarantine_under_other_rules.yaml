about: >
  A member with other placement rules restarts. No handshake follows, but it must still learn of the corrupt records of its peer.
seed: 6011450

cluster:
  nodes: [a, b]

timeline:
  - 1s add a cell/k 128
  - 1s corrupt a cell/k
  - 1s place =2x3
  - 1s crash b
  - 1s restart b
  - 3.9s crash b
  - 3.9s restart b
  - 50.9s redis b SET type/0 x
