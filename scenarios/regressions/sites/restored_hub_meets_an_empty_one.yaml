about: >
  Both hubs are lost. One is restored, the other is empty, and they meet long before a ship calls. Neither may remove the hash whose
  deadline the ship has lifted, nor rise to a level that the ship lacks.

cluster: { nodes: east west ship, config: { tombstone_grace: 10s } }
sites: { links: [east <-> west, ship -> east west rtt=100ms] }

timeline:
  - 0s downgrade east
  - 0s downgrade ship
  - 70s redis east HSET cargo tea 1 salt 2 and EXPIRE cargo 30
  - 72s backup east
  - 75s redis ship PERSIST cargo is 1
  - 80s isolate ship
  - 81s upgrade east
  - 90s crash east
  - 90s crash west
  - 91s restore east
  - 91s wipe west
  - 92s restart east
  - 92s restart west
  - 300s heal
  - 400s put west news v ack=3 expect 200
  - 410s wait

check:
  - redis everywhere HLEN cargo is 2
