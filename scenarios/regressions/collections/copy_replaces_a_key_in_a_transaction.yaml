about: >
  A node that is copying and cut off adds a field, replaces the key by a string, and reads it. No command needs the rows that it lacks.
seed: 101
cluster: { nodes: a b c, config: { policies: 'c/=counter s/=siblings h/=history:local-over-network', tombstone_grace: 1s, stream_credit: 4000, collision: majority } }
network: { delay: 2ms }
clocks: { granularity: 1ms }
disks: { persist: 2ms }
timeline:
  - 3000ms redis b HSET k x v1 y v2 cell 3298534883328
  - 3010ms redis b HINCRBY k cell 2
  - 3010ms redis c SET k v4
  - 3300ms put c cell/k 1099511627776 ttl=1s
  - 3600ms isolate c
  - 3600ms expire a cell/k 24h
  - 4430ms redis c DEL cell/k
  - 6430ms put b filler/0 f6430
  - 6430ms put b filler/1 f6430
  - 6430ms put b filler/2 f6430
  - 6430ms put b filler/3 f6430
  - 6430ms delete a k
  - 6490ms mode a read-only
  - 6490ms crash a
  - 6490ms wipe a
  - 6490ms restart a
  - 6520ms redis a HGETALL k
  - 6560ms mode a normal
  - 10060ms crash a
  - 10060ms restart a
  - 10460ms put a filler f10460
  - 10560ms crash a
  - 10560ms restart a
  - 10960ms put a filler f10960
  - 11060ms crash a
  - 11060ms restart a
  - 11460ms put a filler f11460
  - 11560ms crash a
  - 11560ms restart a
  - 11960ms put a filler f11960
  - 12060ms crash a
  - 12060ms restart a
  - 12460ms put a filler f12460
  - 14075ms duplicate 4th ping a -> b after 2s
  - 17575ms drop every read-reply c -> a
  - 17675ms corrupt a
  - 17685ms redis a EXISTS k
  - 17740ms put c filler/0 f17740
  - 17740ms put c filler/1 f17740
  - 17740ms put c filler/2 f17740
  - 17740ms put c filler/3 f17740
  - 17740ms redis c EVAL return(redis.call(ARGV[1],KEYS[1],unpack(ARGV,2))) 1 k HDEL cell
  - 18342ms crash b
  - 18342ms wipe b
  - 18342ms restart b
  - 18342ms redis b MULTI and HSET k cell 5497558138880 and PERSIST k and PEXPIRETIME k and EXEC
  - 18942ms redis b MULTI and HSET k cell 6597069766656 and SET k v7 PX 900 and HGET k y and EXEC
  - 20952ms heal
