about: >
  The origin of a running process is retired, and its increments are folded. The delete of a removed member then takes them, as
  `limit:removed-reset` says.
seed: 5012585
last_phase: hold

cluster:
  nodes: [a, b, c]
  config:
    tombstone_grace: 1s
    stream_credit: 1000

timeline:
  - 2s isolate c
  - 5s remove c
  - 5s add b cell/hits 1000
  - 5s add a cell/hits 1
  - 5.01s delay 1st pull b -> a by 400ms
  - 5.01s crash a
  - 5.01s restart a
  - 5.01s add a cell/hits 1
  - 5.01s crash a
  - 5.01s restart a
  - 5.01s add a cell/hits 1
  - 5.01s crash a
  - 5.01s restart a
  - 5.01s add a cell/hits 1
  - 6.01s delete c cell/hits
  - 6.02s add a cell/hits 1
