about: >
  The oldest member writes right after it is cut off, before it can know that. The other two are the network, so their
  branch and their delete stay. A member that was down throughout copies both branches, and takes no side.

seed: 1

cluster:
  nodes: a b c d
  config:
    policies:
      - { prefix: pn, policy: history, strategy: prefer-network }
      - { prefix: pl, policy: history, strategy: prefer-local }
      - { prefix: lon, policy: history, strategy: local-over-network }
      - { prefix: nol, policy: history, strategy: network-over-local }

timeline:
  - 3s put a pn ......
  - 3s put a pl ......
  - 3s put a lon ......
  - 3s put a nol ......
  - 3s put a pn/gone old
  - 5s crash d
  - 12s isolate a
  - 12010ms put a pn LLL offset=1
  - 12010ms put a pl LLL offset=1
  - 12010ms put a lon LLL offset=1
  - 12010ms put a nol LLL offset=1
  - 12010ms put a pn/gone stale
  - 12100ms put c pn NNN offset=2
  - 12100ms put c pl NNN offset=2
  - 12100ms put c lon NNN offset=2
  - 12100ms put c nol NNN offset=2
  - 12100ms delete b pn/gone
  - 25s heal
  - 35s restart d

check:
  - get everywhere pn is ..NNN.
  - get everywhere pl is .LLL..
  - get everywhere lon is .LLLN.
  - get everywhere nol is .LNNN.
  - get everywhere pn/gone is absent
