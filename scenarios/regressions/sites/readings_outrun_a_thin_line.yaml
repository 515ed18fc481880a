about: >
  Ten readings are rewritten faster than the line carries them. Replaced ones must not queue, so an alarm behind them arrives soon.

cluster: { nodes: hub ship }
sites: { links: [ship -> hub rate=128kbit rtt=600ms], metered: ship }

timeline:
  - 60s put ship first x ack=2
  - repeat 100 every 500ms:
      - 70s put ship readings/1..10 size=2000
  - 120s put ship alarm fire
  - 135s get hub alarm is fire
