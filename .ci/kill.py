#!/usr/bin/env python3
"""Kills a node with SIGKILL while clients write, and checks after each restart that no acknowledged write is missing.
The values are large, so that many kills interrupt a flush. Usage: .ci/kill.py target/release/reknit [KILLS]"""

import http.client
import json
import random
import sys
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor

from nodes import Process, free_port

PROGRAM, KILLS = sys.argv[1], int(sys.argv[2]) if len(sys.argv) > 2 else 100
CLIENTS, KEYS_PER_CLIENT, BATCH_KEYS = 4, 20_000, 50
PORT = free_port()


def batch(operations):
    connection = http.client.HTTPConnection("127.0.0.1", PORT, timeout=60)
    connection.request("POST", "/batch", "\n".join(map(json.dumps, operations)))
    return [json.loads(line) for line in connection.getresponse().read().splitlines()]


def write(client):
    """Writes until the node dies. Returns the time in the last acknowledged value of each key."""
    acknowledged = {}
    try:
        while True:
            keys = [f"{number}/{client}" for number in random.sample(range(KEYS_PER_CLIENT), BATCH_KEYS)]
            value = [time.monotonic_ns(), "x" * random.choice([10, 500, 1500, 5000])]
            outcomes = batch({"op": "put", "key": key, "value": value} for key in keys)
            acknowledged.update((outcome["key"], value[0]) for outcome in outcomes if outcome["status"] == 200)
    except (OSError, http.client.HTTPException):
        return acknowledged


def check(acknowledged):
    keys = list(acknowledged)
    for first in range(0, len(keys), 500):
        part = keys[first : first + 500]
        for key, outcome in zip(part, batch({"op": "get", "key": key} for key in part), strict=True):
            if outcome["status"] != 200 or outcome["value"][0] < acknowledged[key]:
                sys.exit(f"FAILED: an acknowledged write of {key} is missing: {str(outcome)[:200]}")
    return len(keys)


def start(folder):
    node = Process(PROGRAM, "serve", "--port", PORT, "--data-dir", folder, "--log-level", "warn", errors=None)
    node.wait_until_ready("the node", lambda: batch([{"op": "get", "key": "any"}]), seconds=600, pause=0.02)
    return node


with tempfile.TemporaryDirectory() as folder, ThreadPoolExecutor(CLIENTS) as clients:
    node, everything, checked = start(folder), {}, 0
    try:
        for kill in range(1, KILLS + 1):
            written = clients.map(write, range(CLIENTS))
            time.sleep(random.uniform(0.05, 0.9))
            node.stop()
            acknowledged = {key: value for part in written for key, value in part.items()}
            everything.update(acknowledged)
            node = start(folder)
            checked += check(acknowledged)
            if kill % 10 == 0 or kill == KILLS:
                print(f"{kill} kills: {checked} acknowledged writes and all {check(everything)} keys are there", flush=True)
    finally:
        node.stop()
