#!/usr/bin/env python3
"""A hub and its sites on shaped links: the age of a hot key on an overloaded line, and the hub's memory. Usage: bench/fleet.py REKNIT.

Needs what bench/links.py needs.
"""

import json
import os
import re
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from contextlib import ExitStack, closing, contextmanager
from http.client import HTTPConnection
from pathlib import Path

from links import HUB, PORT, Host, Link, wait_for
from nodes import Process

LINE_KBIT = 128
# Ten keys of this size are rewritten so many times per second.
READING_BYTES, READING_RATES, READING_SECONDS = 2000, [0.25, 2, 8], 40
SHOPS = [24, 100]
CATALOGUE_KEYS, CATALOGUE_VALUE_BYTES, CATALOGUE_SECONDS = 500, 20_000, 30


def get(host: Host, path: str) -> bytes:
    def request() -> bytes:
        with closing(HTTPConnection("127.0.0.1", PORT, timeout=60)) as connection:
            connection.request("GET", path)
            return connection.getresponse().read()

    return host.thread.submit(request).result()


def put(host: Host, path: str, body: bytes) -> None:
    if not host.succeeds("PUT", path, body):
        sys.exit(f"FAILED: a node refused {path}; repeat with: just bench fleet")


@contextmanager
def fleet(link: Link, shops: int) -> Iterator[int]:
    """Runs a hub, and shops that share the line. Gives the id of the hub's process."""
    program = os.path.abspath(sys.argv[1])
    secret = subprocess.run([program, "secret"], check=True, capture_output=True, text=True).stdout.strip()
    shared = [f"--cluster-secret={secret}", "--bind-address=0.0.0.0", "--insecure-clients=true"]
    with tempfile.TemporaryDirectory() as folder, ExitStack() as nodes:

        def start(name: str, port: int, *flags: str) -> int:
            command = [program, "serve", *shared, f"--node-id={name}", f"--data-dir={name}", f"--port={port}", *flags]
            return nodes.enter_context(Process(*command, cwd=folder)).pid

        hub = link.hub.thread.submit(start, "hub", PORT, f"--advertise-address={HUB}:{PORT}", "--memory=128MiB").result()
        for number in range(shops):
            link.site.thread.submit(start, f"shop{number}", PORT + number, f"--seed-nodes={HUB}:{PORT}", "--memory=96MiB").result()
        wait_for(lambda: link.hub.succeeds("PUT", f"/kv/joined?ack={shops + 1}&timeout=20s"))
        yield hub


def hot_keys(rate: float) -> str:
    link, ages = Link(LINE_KBIT, 0.6), []
    with fleet(link, 1):
        wait_for(lambda: all(link.site.succeeds("PUT", f"/kv/readings/{key}?ack=2&timeout=20s") for key in range(10)))
        began, written = time.monotonic(), 0
        while (elapsed := time.monotonic() - began) < READING_SECONDS:
            if written <= elapsed * rate:
                written += 1
                for key in range(10):
                    put(link.site, f"/kv/readings/{key}", os.urandom(READING_BYTES))
            items = json.loads(get(link.hub, "/kv?prefix=readings/&keys_only=true"))["items"]
            ages.append(time.time() - min(item["timestamp"] for item in items) / 1000)
            time.sleep(0.1)
        put(link.site, "/kv/alarm", b"fire")
        alarm, _ = link.measure(lambda: wait_for(lambda: link.hub.succeeds("HEAD", "/kv/alarm")))
    load = written * 10 * READING_BYTES / READING_SECONDS / (LINE_KBIT * 125)
    return f"| {load:.1f} | {max(ages):.0f} s | {alarm:.0f} s |"


def hub_memory(shops: int) -> str:
    link = Link(LINE_KBIT * shops, 0.05)
    with fleet(link, shops) as hub:

        def peak() -> int:
            return int(re.findall(r"VmHWM:\s*(\d+)", Path(f"/proc/{hub}/status").read_text())[0]) >> 10

        before = peak()
        for key in range(CATALOGUE_KEYS):
            put(link.hub, f"/kv/catalogue/{key}", os.urandom(CATALOGUE_VALUE_BYTES))
        time.sleep(CATALOGUE_SECONDS)
        return f"| {shops} | {before} MiB | {peak()} MiB |"


def main() -> None:
    if not sys.argv[1:]:
        sys.exit(__doc__)
    print("| writes ÷ line | greatest age at the hub | a later write arrives after |\n" + "|---" * 3 + "|")
    for rate in READING_RATES:
        print(hot_keys(rate), flush=True)
    print("\n| shops | the hub's peak before | with the catalogue |\n" + "|---" * 3 + "|")
    for shops in SHOPS:
        print(hub_memory(shops), flush=True)


if __name__ == "__main__":
    main()
