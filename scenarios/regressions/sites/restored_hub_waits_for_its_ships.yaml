about: >
  A set loses its deadline after the backup of a hub. The restored hub has no seed nodes, and is alone for many grace periods. It must
  not take itself for the whole cluster and remove the set, which the ship would then lose, too.

cluster: { nodes: hub ship, config: { tombstone_grace: 10s } }
sites: { links: [ship -> hub rtt=50ms] }

timeline:
  - 70s redis hub SADD crew ada ben and EXPIRE crew 20
  - 71s backup hub
  - 72s redis hub PERSIST crew is 1
  - 76s isolate ship
  - 95s crash hub
  - 95s restore hub
  - 96s restart hub
  - 250s heal
  - 350s expect event hub backup-members-met is found

check:
  - redis everywhere SMEMBERS crew is "ada ben"
