about: >
  The keeper restarts alone, with a clock that is 30 s behind, and a client asks it for a lock. Then its peers answer.
  The lock must not count from the timestamp that it took before, or it has expired when it is confirmed.

seed: 1

cluster: { nodes: a b c, config: { majority_prefixes: [locks/], placement: =1x3 } }

timeline:
  - 5s put a first v
  - 40s crash a
  - 40s skew a -30s
  - 40s isolate a
  - 41s restart a
  - 48s redis a SET locks/x anna NX PX 20000 is OK
  - 49s heal
  - 55s redis b SET locks/x ben NX PX 20000 is (nil)
