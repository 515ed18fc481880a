about: >
  The line of a metered shop fails while its worker pops. The shop's appends waited for the keeper at the hub, and its pushes and
  reads for that pop, until the line counted as down. The crash ends all commands that still wait.

cluster: { nodes: hub shop }
sites: { links: [shop -> hub rate=1Mbit rtt=100ms], metered: shop }

timeline:
  - 30s redis shop RPUSH jobs first second
  - 30s redis shop XADD sales * receipt 1
  - 35s redis shop LPOP jobs
  - 35150ms isolate shop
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
