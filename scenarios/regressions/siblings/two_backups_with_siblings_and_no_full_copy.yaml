about: >
  Nodes c and d return from backups and wait for a, because b is still copying. a has lost its disk, too. Each backup has
  seen more than b, but they must not wait for each other, and their siblings must survive.
  Hazards: D25.

cluster:
  nodes: a b c d
  config: { tombstone_grace: 1s, sync_interval: 5s, stream_credit: 64, policies: s/=siblings }

network: { delay: 20ms..21ms }

timeline:
  - 3s  put a k/1..100
  - 15s put a s/k first
  - 16s snapshot c
  - 16s snapshot d
  - 18s put a k/0 v
  - 18.5s delete a k/0
  - 37s crash c
  - 37s restore c
  - 37s crash d
  - 37s restore d
  - 37s crash b
  - 37s wipe b
  - 38s restart b
  - 39.5s crash a
  - 40s restart c
  - 40s restart d
  - 45s wipe a
  - 45s restart a

check:
  - get everywhere s/k is first
  - count everywhere k/ is 100
