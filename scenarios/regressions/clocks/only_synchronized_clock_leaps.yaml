about: >
  Only the kernel of c says that its clock is synchronized, and that clock leaps a day ahead. a and b have steady clocks, and stay.

cluster: { nodes: a b c }
clocks: { synchronized: c }

timeline:
  - 4s put a login anna ttl=1h
  - 5s skew c +24h
  - 15s get a login is anna
  - 15s get b login is anna
