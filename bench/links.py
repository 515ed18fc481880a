#!/usr/bin/env python3
"""Two real nodes on shaped links, beside a plain TCP transfer of the same values. Usage: bench/links.py REKNIT.

Each case has two network namespaces without a way out. This program carries the IP packets between them, so the
bytes include all headers, acknowledgements and repetitions. Needs Linux, `ip`, and root or `unshare -rn`.
"""

import asyncio
import ctypes
import fcntl
import os
import socket
import struct
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, closing, contextmanager, suppress
from http import HTTPStatus
from http.client import HTTPConnection
from pathlib import Path

from nodes import Process, wait_until

# Rate in kbit/s, round trip in seconds, and the number and size of the values.
CASES = [
    (32, 3.0, 1, 500_000),
    (32, 0.05, 1, 500_000),
    (128, 0.7, 1500, 200),
    (512, 1.8, 100, 20_000),
    (2000, 0.05, 1, 1_000_000),
    (2000, 3.0, 20, 1_000_000),
]
IDLE_SECONDS = 600
WAIT_SECONDS_MAX = 900
HUB, SITE, PORT = "192.0.2.1", "192.0.2.2", 8080
CLONE_NEWNET, TUNSETIFF, TUN_WITHOUT_HEADER = 0x40000000, 0x400454CA, 0x1001


class Host:
    """A network namespace with one interface, and the thread that lives in it."""

    def __init__(self, address: str) -> None:
        self.thread = ThreadPoolExecutor(1)
        self.interface = self.thread.submit(self.create, address).result()

    @staticmethod
    def create(address: str) -> int:
        if ctypes.CDLL(None).unshare(CLONE_NEWNET):
            sys.exit("cannot create a network namespace; run this as root, or under `unshare -rn`")
        interface = os.open("/dev/net/tun", os.O_RDWR)
        fcntl.ioctl(interface, TUNSETIFF, struct.pack("16sH22x", b"wan", TUN_WITHOUT_HEADER))
        commands = f"link set lo up\nlink set wan up\naddress add {address}/24 dev wan\n"
        subprocess.run(["ip", "-batch", "-"], input=commands, text=True, check=True)
        return interface

    def succeeds(self, method: str, path: str, body: bytes = b"") -> bool:
        def request() -> bool:
            with suppress(OSError), closing(HTTPConnection("127.0.0.1", PORT, timeout=60)) as connection:
                connection.request(method, path, body, {"Content-Type": "application/octet-stream"})
                return connection.getresponse().status == HTTPStatus.OK
            return False

        return self.thread.submit(request).result()


class Link:
    """Two hosts, and a line between them whose router queues one round trip, or at least a second or ten packets."""

    def __init__(self, kbit: int, round_trip: float) -> None:
        self.hub, self.site, self.is_up, self.bytes = Host(HUB), Host(SITE), True, 0
        loop, rate = asyncio.new_event_loop(), kbit * 125
        free_at = {self.hub: 0.0, self.site: 0.0}

        def carry(source: Host, target: Host) -> None:
            packet, begins = os.read(source.interface, 1 << 16), max(free_at[source], loop.time())
            if self.is_up and begins - loop.time() < max(round_trip, 1, 15_000 / rate):
                self.bytes += len(packet)
                free_at[source] = begins + len(packet) / rate
                loop.call_at(free_at[source] + round_trip / 2, os.write, target.interface, packet)

        loop.add_reader(self.hub.interface, carry, self.hub, self.site)
        loop.add_reader(self.site.interface, carry, self.site, self.hub)
        threading.Thread(target=loop.run_forever, daemon=True).start()

    def measure(self, work: Callable[[], object]) -> tuple[float, int]:
        began, before = time.monotonic(), self.bytes
        work()
        return time.monotonic() - began, self.bytes - before

    def plain_transfer(self, size: int) -> None:
        def send() -> None:
            with socket.create_connection((HUB, PORT)) as connection:
                connection.sendall(bytes(size))

        with self.hub.thread.submit(socket.create_server, (HUB, PORT)).result() as server:
            self.site.thread.submit(send)
            with server.accept()[0] as connection:
                while connection.recv(1 << 20):
                    pass


def wait_for(condition: Callable[[], bool]) -> None:
    wait_until("a write arrives; repeat with: just bench links", condition, WAIT_SECONDS_MAX, 0.5)


@contextmanager
def cluster(link: Link, *of_site: str) -> Iterator[Callable[[], int]]:
    """Runs a hub, and a site that dials it. Gives the number of times that one has called the other down."""
    program = os.path.abspath(sys.argv[1])
    secret = subprocess.run([program, "secret"], check=True, capture_output=True, text=True).stdout.strip()
    shared = [f"--cluster-secret={secret}", f"--port={PORT}", "--bind-address=0.0.0.0", "--insecure-clients=true"]
    own = {
        link.hub: ["--node-id=hub", f"--advertise-address={HUB}:{PORT}"],
        link.site: ["--node-id=site", f"--seed-nodes={HUB}:{PORT}", *of_site],
    }
    with tempfile.TemporaryDirectory() as folder, ExitStack() as nodes:
        log = Path(folder, "nodes.log")
        for host, flags in own.items():
            nodes.enter_context(host.thread.submit(Process, program, "serve", *shared, *flags, cwd=folder, output=log).result())
        wait_for(lambda: link.site.succeeds("PUT", "/kv/joined?ack=2&timeout=20s"))
        time.sleep(30)
        yield lambda: log.read_bytes().count(b"member-down")


def backlog(kbit: int, round_trip: float, count: int, size: int) -> str:
    link = Link(kbit, round_trip)
    with cluster(link) as downs:
        link.is_up, false_downs = False, downs()
        time.sleep(60)
        if not all(link.site.succeeds("PUT", f"/kv/log/{number}", os.urandom(size)) for number in range(count)):
            sys.exit("FAILED: the site refused a write; repeat with: just bench links")
        link.is_up, before = True, downs()
        seconds, sent = link.measure(lambda: wait_for(lambda: link.hub.succeeds("HEAD", f"/kv/log/{count - 1}")))
        false_downs += downs() - before
    link = Link(kbit, round_trip)
    plain_seconds, plain_sent = link.measure(lambda: link.plain_transfer(count * size))
    case = f"{kbit} kbit/s, {round_trip} s | {count} of {size:,} bytes"
    print(f"measured: {case}", file=sys.stderr)
    return f"| {case} | {seconds:.0f} s | {plain_seconds:.0f} s | {sent / plain_sent:.2f} | {false_downs} |"


def idle(metered: str) -> str:
    link = Link(1000, 0.7)
    with cluster(link, f"--metered={metered}"):
        seconds, sent = link.measure(lambda: time.sleep(IDLE_SECONDS))
    return f"\nIdle with `metered: {metered}`: {sent / seconds * 30 * 86400 / 1e6:.0f} MB a month."


def main() -> None:
    if not sys.argv[1:]:
        sys.exit(__doc__)
    print(f"All cases run at once, for about {IDLE_SECONDS // 60 + 1} minutes.", file=sys.stderr)
    print("| link, round trip | values | Reknit | plain TCP | bytes ÷ plain | false downs |\n" + "|---" * 6 + "|")
    with ThreadPoolExecutor(len(CASES) + 2) as cases:
        rows = [cases.submit(backlog, *case) for case in CASES] + [cases.submit(idle, it) for it in ("false", "true")]
        for row in rows:
            print(row.result(), flush=True)


if __name__ == "__main__":
    main()
