about: >
  Like appends_of_a_shop_whose_line_fails, on a long line that is not metered, and with placement rules. Pushes then went to
  the keeper, too.

cluster: { nodes: hub shop, config: { placement: [=4] } }
sites: { links: [shop -> hub rate=1Mbit rtt=300ms] }

timeline:
  - 30s redis shop RPUSH jobs first second
  - 30s redis shop XADD sales * receipt 1
  - 35s redis shop LPOP jobs
  - 35450ms isolate shop
  - 36s redis shop XADD sales * receipt 2
  - 36s redis shop MULTI and SET till open and XADD sales * receipt 3 and EXEC
  - 36200ms redis shop XLEN sales is 3
  - 36200ms get shop till is open
  - 36300ms redis shop MULTI and HSET third f v and RPUSH jobs third and EXEC is "1 3"
  - 37100ms redis shop LLEN jobs is 3
  - 37200ms crash shop
  - 50s restart shop
  - 60s heal

check:
  - redis everywhere XLEN sales is 3
  - redis everywhere HGET third f is v
