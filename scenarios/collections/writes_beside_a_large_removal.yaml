about: >
  One node removes a large range, and crashes while it writes the tombstones. An increment and a write of another node arrive
  before those of their members. Only the 2 and the write stay.

cluster:
  nodes: a b
  config: { stream_credit: 4000 }

network: { delay: 2ms..4ms }

timeline:
  - >-
    8s redis a ZADD z 400.1 x 401 y
    0 m0 1 m1 2 m2 3 m3 4 m4 5 m5 6 m6 7 m7 8 m8 9 m9 10 m10 11 m11 12 m12 13 m13 14 m14
    15 m15 16 m16 17 m17 18 m18 19 m19 20 m20 21 m21 22 m22 23 m23 24 m24 25 m25 26 m26 27 m27 28 m28 29 m29
    30 m30 31 m31 32 m32 33 m33 34 m34 35 m35 36 m36 37 m37 38 m38 39 m39 40 m40 41 m41 42 m42 43 m43 44 m44
    45 m45 46 m46 47 m47 48 m48 49 m49 50 m50 51 m51 52 m52 53 m53 54 m54 55 m55 56 m56 57 m57 58 m58 59 m59
    60 m60 61 m61 62 m62 63 m63 64 m64 65 m65 66 m66 67 m67 68 m68 69 m69 70 m70 71 m71 72 m72 73 m73 74 m74
    75 m75 76 m76 77 m77 78 m78 79 m79 80 m80 81 m81 82 m82 83 m83 84 m84 85 m85 86 m86 87 m87 88 m88 89 m89
  - 9s redis a RPOP other  # makes a the keeper
  - 10s redis a ZREMRANGEBYSCORE z 0 500 is 92
  - 10s redis b ZINCRBY z 2 x
  - 10s redis b ZADD z 401 y
  - 10050ms redis a ZSCORE z x is 2
  - 10060ms crash a
  - 11s restart a
  - 16s redis a ZCARD z is 2
  - 16s redis b ZSCORE z x is 2
  - 16s redis b ZSCORE z y is 401
  - 16s redis b ZCARD z is 2
