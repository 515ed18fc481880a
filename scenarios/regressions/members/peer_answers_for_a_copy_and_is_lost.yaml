about: >
  Node b is still copying, so a answers its client. Then a loses its disk. The answer was no second copy, so the fields may be gone.
seed: 17
last_phase: hold

cluster: { nodes: a b }

timeline:
  - 10ms redis a HSET h x 1 y 2
  - 1.01s redis b HGETALL h
  - 1.11s crash a
  - 1.11s wipe a
