about: >
  Node c has copied a string, but does not serve its partition yet. No client has read it there, so a forwarded DEL need not wait
  for it. The checks must accept it. Found by seed 8710006.
seed: 8710006

cluster:
  nodes: [a, b, c, d]
  config:
    tombstone_grace: 4s

sites:
  links:
    - a <-> b rate=1000000kbit rtt=2ms
    - a <-> c rate=1000000kbit rtt=2ms
    - a <-> d rate=1000000kbit rtt=2ms
    - b <-> a rate=1000000kbit rtt=2ms
    - b <-> c rate=1000000kbit rtt=2ms
    - b <-> d rate=1000000kbit rtt=2ms
    - c <-> a rate=1000000kbit rtt=2ms
    - c <-> b rate=1000000kbit rtt=2ms
    - c <-> d rate=1000000kbit rtt=2ms
    - d <-> a rate=1000000kbit rtt=2ms
    - d <-> b rate=1000000kbit rtt=2ms
    - d <-> c rate=1000000kbit rtt=2ms
  metered: []
  private: []
  away: []

timeline:
  - 0s place =2x3
  - 0s crash a
  - 0s restart a
  - 1s redis b HSET login/1h user b and EXPIRE login/1h 8
  - 1.3287s snapshot c
  - 10.7s isolate d
  - 15.66s crash c
  - 15.66s restore c
  - 15.66s restart c
  - 15.7s put d login/3s v1
  - 15.7s heal
  - 15.7s redis d HSET login/3h user d
  - 16.6s redis c DEL login/3h login/3s
