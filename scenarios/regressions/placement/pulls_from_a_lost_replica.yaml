about: >
  The former owner of a partition loses its disk. The new one asks it again and again until it calls it down, and the checks must
  allow that time. Found by seed 8013239.
seed: 8013239

cluster:
  nodes: [a, b]
  config:
    suspect_timeout: 10s

timeline:
  - 0s label a site=x
  - 0s label b site=y
  - 0s place =1x1@site=y
  - 1s put a k red
  - 5s place =2x1@site=x
  - 6s set delay 600ms
  - 6s crash a
  - 6s restart a
  - 6s crash b
  - 6s restart b
  - 7.6s read a k
  - 7.624s redis a DEL k
  - 9.142s crash b
  - 9.142s wipe b
  - 9.142s restart b
