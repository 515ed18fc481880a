about: >
  A mirror gets a history that lacks the base of a patch, and moves to another node after the repair. That node must show the key
  again, although the client has all dots.
seed: 1

cluster:
  nodes: a b
  config: { tombstone_grace: 1s, policies: h/2=history:prefer-local }

timeline:
  - 3s put b h/2 v1 offset=0
  - 3.1s snapshot b
  - 3.1s put b h/2 v2
  - 10s crash b
  - 10s restore b
  - 10s isolate b
  - 10s restart b
  - 15s put b h/2 v3 offset=6
  - 16s set delay 200ms
  - 16s heal
  - 18.5s watch a h/
  - 40s watch b h/
