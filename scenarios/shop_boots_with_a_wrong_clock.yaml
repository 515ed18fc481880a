about: >
  A shop behind a thin link starts with a clock that is 14 hours behind. The shop itself, its hub and the other shop must
  name that clock. The slow link of the other shop must not make its clock look wrong.

cluster:
  nodes: hub north south

sites:
  links:
    - north -> hub rate=512kbit rtt=300ms
    - south -> hub rate=64kbit rtt=2s

clocks: { north: { skew: -50400s } }

timeline:
  - 60s  put south order/1 tea size=20000
  - 300s wait
