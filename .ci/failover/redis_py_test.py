"""Writes through the Sentinels on the given ports; see main.py."""

import sys
import time

import redis

client: redis.Redis = redis.Sentinel([("127.0.0.1", int(port)) for port in sys.argv[1:]]).master_for("mymaster")
while True:
    try:
        client.set("redis-py", 1)
        print("ok", flush=True)
    except redis.RedisError:
        print("failed", flush=True)
    time.sleep(0.01)
