about: >
  A ship calls before the hub has found the last one gone, so the hub sees all members for a moment. Its sweep of an expired set must
  go on afterwards, and not begin anew with each call.

cluster: { nodes: hub ada bo, config: { tombstone_grace: 10s, sync_interval: 30s } }
sites: { links: [ada bo -> hub rtt=600ms rate=256kbit] }

timeline:
  - 90s partition hub | ada | bo
  - 91s redis hub SADD crew a b and EXPIRE crew 5
  - repeat 8 every 240s:
      - 120s partition hub ada | bo
      - 240s partition hub bo | ada
  - 2030s export hub crew is 0
  - 2040s wait
