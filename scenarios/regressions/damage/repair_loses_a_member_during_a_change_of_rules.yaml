about: >
  A node waits with a new policy, and a repair takes the record of the member that lacks it. The node must go on waiting.
seed: 0

cluster: { nodes: a b c, config: { rules_wait: true } }

timeline:
  - 3s put a k/1..150 size=200 ack=3
  - 5s configure a policies cart/=siblings
  - 5s configure b policies cart/=siblings
  - 6s crash a
  - 7s restart a
  - 10s crash b
  - 11s restart b
  - 15s damage b
  - 17s restart b
  - 30s put c late written
  - 35s get b late is written

check:
  - count everywhere k/ is 150
