about: >
  Node b confirms that it has the only partition, and loses its disk while the confirmation is on the way. Node a drops its
  replica, so the increments are lost with that disk. The check counted them as safe, because a still had them.
seed: 1

cluster:
  nodes: a b
  labels: { a: site=x, b: site=y }
  config: { policies: c/=counter }

network: { delay: 50ms }

timeline:
  - 0s place =1x1@site=x
  - 2s put a c/1 +5
  - 3s label a site=y
  - 3s label b site=x
  - 3s crash a
  - 3s restart a
  - 3s crash b
  - 3s restart b
  - 4130ms crash b
  - 4130ms wipe b
  - 5s restart b
