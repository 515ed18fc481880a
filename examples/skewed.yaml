about: The later write should win. This story fails, because c restarts alone, and its clock is ahead.
cluster: { nodes: a b c }
clocks: { c: { skew: +5s } }
timeline:
  - 2s partition a b | c
  - 2s crash c
  - 2s restart c
  - 3s put c color blue
  - 4s put a color red
  - 6s heal
  - 9s get a color is red
