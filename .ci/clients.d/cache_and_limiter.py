"""The cache of cachelib, on which Flask-Caching builds, and the rate limiter of limits, on which Flask-Limiter builds.
Usage: cache_and_limiter.py PORT"""

import importlib
import sys

# These are installed for this check only, so the type checker does not know them.
cachelib = importlib.import_module("cachelib")
limits = importlib.import_module("limits")
PORT = int(sys.argv[1])

cache = cachelib.RedisCache(host="127.0.0.1", port=PORT, db=2)
other = cachelib.RedisCache(host="127.0.0.1", port=PORT, db=3)
assert other.set("kept", "yes")
assert cache.set("view//news", {"title": "Hello"}) and cache.get("view//news") == {"title": "Hello"}
assert cache.set_many({"a": 1, "b": [2]}, timeout=60) == ["a", "b"] and cache.get_many("a", "b", "c") == [1, [2], None]
assert not cache.add("a", 5) and cache.inc("hits", 2) == 2 and cache.dec("hits") == 1
assert cache.clear() and cache.get("a") is None and other.get("kept") == "yes"

storage = limits.storage.storage_from_string(f"redis://127.0.0.1:{PORT}")
three = limits.parse("3/hour")
for strategy in (limits.strategies.FixedWindowRateLimiter, limits.strategies.SlidingWindowCounterRateLimiter):
    limiter = strategy(storage)
    assert [limiter.hit(three, "anna") for _ in range(5)] == [True, True, True, False, False], strategy
    assert limiter.hit(three, "ben") and limiter.get_window_stats(three, "ben").remaining == 2
    limiter.clear(three, "anna")
    assert limiter.hit(three, "anna")
