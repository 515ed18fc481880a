about: >
  A removed member returns with patches of histories that the network has deleted. The keys under /soon were written anew
  at once, those under /late after their rows had gone, and those under /never not at all. No patch lands on a new value.

seed: 1

cluster:
  nodes: a b c
  config:
    tombstone_grace: 2s
    policies:
      - { prefix: pn, policy: history, strategy: prefer-network }
      - { prefix: pl, policy: history, strategy: prefer-local }
      - { prefix: lon, policy: history, strategy: local-over-network }
      - { prefix: nol, policy: history, strategy: network-over-local }

timeline:
  - 3s put a pn/soon ....
  - 3s put a pl/soon ....
  - 3s put a lon/soon ....
  - 3s put a nol/soon ....
  - 3s put a pn/late ....
  - 3s put a pl/late ....
  - 3s put a lon/late ....
  - 3s put a nol/late ....
  - 3s put a pn/never ....
  - 3s put a pl/never ....
  - 3s put a lon/never ....
  - 3s put a nol/never ....
  - 5s isolate c
  - 6s delete a pn/soon
  - 6s delete a pl/soon
  - 6s delete a lon/soon
  - 6s delete a nol/soon
  - 6s delete a pn/late
  - 6s delete a pl/late
  - 6s delete a lon/late
  - 6s delete a nol/late
  - 6s delete a pn/never
  - 6s delete a pl/never
  - 6s delete a lon/never
  - 6s delete a nol/never
  - 7s put a pn/soon new
  - 7s put a pl/soon new
  - 7s put a lon/soon new
  - 7s put a nol/soon new
  - 8s put c pn/soon LL offset=1
  - 8s put c pl/soon LL offset=1
  - 8s put c lon/soon LL offset=1
  - 8s put c nol/soon LL offset=1
  - 8s put c pn/late LL offset=1
  - 8s put c pl/late LL offset=1
  - 8s put c lon/late LL offset=1
  - 8s put c nol/late LL offset=1
  - 8s put c pn/never LL offset=1
  - 8s put c pl/never LL offset=1
  - 8s put c lon/never LL offset=1
  - 8s put c nol/never LL offset=1
  - 15s remove c
  - 39s export a "" is 4
  - 40s put b pn/late new
  - 40s put b pl/late new
  - 40s put b lon/late new
  - 40s put b nol/late new
  - 60s heal

check:
  - get everywhere pn/soon is new
  - get everywhere pl/soon is .LL.
  - get everywhere lon/soon is new
  - get everywhere nol/soon is new
  - get everywhere pn/late is new
  - get everywhere pl/late is .LL.
  - get everywhere lon/late is new
  - get everywhere nol/late is new
  - get everywhere pn/never is absent
  - get everywhere pl/never is .LL.
  - get everywhere lon/never is absent
  - get everywhere nol/never is absent
