about: >
  Members with different placement rules exchange no data. Each must still name the corrupt records of the other.
seed: 5011642

cluster:
  nodes: [a, b]

timeline:
  - 1s add a cell/k 128
  - 1s corrupt a cell/k
  - 1s place =2x3
  - 1s crash b
  - 1s restart b
  - 51s redis b SET type/0 x
