about: >
  The node of a client crashes while another one carries out its call. The simulated store must finish that call, and not between two
  final reads.
seed: 5
last_phase: hold

cluster:
  nodes: [a, b, c]

timeline:
  - 0s place =1
  - 1s place =1x1
  - 1s crash a
  - 1s restart a
  - 1s crash b
  - 1s restart b
  - 2s redis c ZADD k/w/13 774056185954304 x705 776255209209856 x
  - 2.05s crash c
