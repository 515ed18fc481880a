about: >
  A removed member returns with a patch of a value that the others have truncated, and then leaves. A sync session must
  send that value first, or the patch stays hidden.
seed: 4

cluster:
  nodes: a b c
  config: { tombstone_grace: 200ms, policies: 'h=history:prefer-local', sync_interval: 10m }

timeline:
  - 3s put a h first
  - 5s isolate c
  - 5s put c h F offset=0
  - 6s crash c
  - 10s remove c
  - 11s put a h second
  - 15s restart c
  - 15s heal
  - 15.1s leave c

check:
  - get everywhere h is First
