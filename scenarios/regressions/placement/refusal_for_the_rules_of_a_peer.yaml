about: >
  A node refuses a write, because a member with other placement rules may have the data. The checks must know that reason. Found
  by seed 8602862.
seed: 8602862

cluster:
  nodes: [a, b]
clocks: { compared: false }

timeline:
  - 1s add a cell/k 128
  - 1s corrupt a cell/k
  - 1s place =2x3
  - 1s crash b
  - 1s restart b
  - 1.01s get b garbage
  - 1.047s list b "" limit=1 reverse
  - 1.204s watch b "" limit=1
  - 1.39s skew a +20s
  - 51s redis b SET type/0 x
  - 53.182s delete b garbage
  - 55.682s wait
  - 55.721s watch a ""
  - 55.773s read a cell/k
  - 55.853s get a cell/k
