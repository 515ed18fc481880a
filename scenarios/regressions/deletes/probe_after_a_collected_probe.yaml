about: >
  Sweepers wrote probes for one collection before and after nodes returned from snapshots. The stamps of probes have no time, so the
  later probe ranked lower, which ORD must not take for a lost write. A probe holds nothing that could be lost.
name: probe_after_a_collected_probe
seed: 133

cluster:
  nodes: [a, b, c, d]
  config:
    tombstone_grace: 200ms
    stream_credit: 1

network: { delay: 1ms..5ms, loss: 0%, duplicate: 0%, corrupt: 0%, late: 0%, burst: 1, bandwidth: unlimited }
clocks:
  skew: +0s
  granularity: 1ms
  drift: 0ppm
disks: { persist: 1ms..5ms, on_crash: lose unpersisted, spikes: 0%, past_starts: 0 }

timeline:
  - 3s redis a XADD k "*" f v1
  - 3s redis c PEXPIRE k 400
  - 3s redis c XADD k "*" f v2
  - 3s redis c XTRIM k MAXLEN 1
  - 5.936s heal
  - 5.936s partition a c | b d
  - 6.936s redis a XADD k "*" f v3
  - 6.976s redis a XTRIM k MAXLEN 1
  - 7.016s redis b XADD k "*" f v4
  - 7.026s redis b XTRIM k MAXLEN 1
  - 7.026s redis b XADD k "*" f v5
  - 7.066s redis d XTRIM k MAXLEN 1
  - 19.106s cut d -> c
  - 19.136s crash c
  - 19.136s restart c
  - 19.399s heal
  - 19.414s redis a XADD k "*" f v6
  - 19.424s redis a EVAL "return(redis.call(ARGV[1],KEYS[1],unpack(ARGV,2)))" 1 k PERSIST
  - 19.424s redis a MULTI and PEXPIRE k 400 and SET k v7 and XLEN k and EXEC
  - 19.68s snapshot a
  - 19.68s snapshot b
  - 19.68s snapshot c
  - 19.68s snapshot d
  - 19.68s redis a PEXPIRE k 2000
  - 19.72s redis a PEXPIRE k 400
  - 19.753s redis a DEL k
  - 22.898s delete a other
  - 25.434s place =1x4
  - 25.434s crash d
  - 25.434s restart d
  - 25.471s corrupt d
  - 25.481s isolate d
  - 25.875s crash d
  - 25.875s restore d
  - 25.875s restart d
  - 25.905s isolate d on step-end
  - 25.905s redis b EXISTS k
  - 29.118s isolate a
  - 29.713s crash a
  - 29.713s restore a
  - 29.713s restart a
  - 29.868s redis a PING
  - 29.868s redis a XLEN k
  - 29.889s redis a PING
  - 29.889s redis a EXISTS k
  - 29.916s redis a PING
  - 29.916s redis a XLEN k
  - 29.982s redis a PING
  - 29.982s redis a XLEN k
  - 30.052s redis a PING
  - 30.052s redis a XLEN k
  - 30.308s redis a PING
  - 30.308s redis a XLEN k
  - 34.829s heal
  - 38.261s heal
