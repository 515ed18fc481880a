#!/usr/bin/env python3
"""The peak memory of a node with `memory: 128MiB` under demanding work. The kernel kills a node that exceeds its cap.

Needs Linux. The cap needs the right to create a group of cgroup v1 below that of the script; `--cap 0` only measures.
The pages of the program count as resident, but not against the cap if another process has read them first.
Exits with 1 if a node was killed, or a client has failed. A build with debug assertions loads a whole history to check each of its writes.
"""

import argparse
import http.client
import json
import os
import signal
import socket
import sys
import tempfile
import time
from collections import Counter
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, contextmanager, suppress
from dataclasses import dataclass, field
from functools import partial
from pathlib import Path

from nodes import UNUSED_PORTS, Failure, Process, free_port, wait_until

WAIT_SECONDS_MAX = 300
MB = 1_000_000
SAVE_BYTES = 250_000
SAVES = 800
HISTORY = ("--policies", "docs/=history")
Work = Callable[[], object]


@contextmanager
def capped_group(mib: int) -> Iterator[Path]:
    """A new memory group. Yields the file through which a process enters it."""
    own = [line.split(":memory:/")[1] for line in Path("/proc/self/cgroup").read_text().splitlines() if ":memory:/" in line]
    if not own:
        raise Failure("this machine has no memory controller of cgroup v1; --cap 0 measures without a cap")
    group = Path(tempfile.mkdtemp(prefix="reknit-", dir=Path("/sys/fs/cgroup/memory", own[0])))
    try:
        (group / "memory.limit_in_bytes").write_text(str(mib << 20))
        (group / "memory.swappiness").write_text("0")
        yield group / "cgroup.procs"
    finally:
        group.rmdir()


class Node:
    """A node with its own folder and cap."""

    def __init__(self, run: "Run", flags: tuple[str, ...]) -> None:
        self.port = free_port(run.ports)
        self.redis = free_port(run.ports)
        self.folder = Path(run.cleanup.enter_context(tempfile.TemporaryDirectory()))
        own = f"--memory 128MiB --node-id n{self.port} --port {self.port} --redis-port {self.redis}".split()
        self.command = [run.program, "serve", *own, "--data-dir", str(self.folder / "data"), *flags]
        if run.cap:
            entry = run.cleanup.enter_context(capped_group(run.cap))
            self.command = ["sh", "-c", 'echo $$ > "$0" && exec "$@"', str(entry), *self.command]
        self.start()
        run.cleanup.callback(lambda: self.process.stop())

    def start(self) -> None:
        self.process = Process(*self.command, output=self.folder / "log")
        self.process.wait_until_ready("the node", lambda: self.ask("GET", "/readyz") == 200, WAIT_SECONDS_MAX, 0.2)

    def restart(self) -> None:
        """Leaves the memory of earlier work behind."""
        self.process.stop(signal.SIGTERM)
        self.start()

    def ask(self, method: str, path: str, body: bytes | Path = b"", to: Path | None = None, accept: str = "*/*") -> int:
        """Returns the status. The response is dropped, or written to a file."""
        with ExitStack() as opened:
            connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=WAIT_SECONDS_MAX, blocksize=1 << 20)
            opened.callback(connection.close)
            content = opened.enter_context(body.open("rb")) if isinstance(body, Path) else body
            connection.request(method, path, content, {"content-type": "application/octet-stream", "accept": accept})
            response = connection.getresponse()
            sink = opened.enter_context((to or Path(os.devnull)).open("wb"))
            while part := response.read(1 << 20):
                sink.write(part)
            return response.status

    def put(self, key: str, size: int) -> None:
        wait_until(f"{key} is written", lambda: self.ask("PUT", f"/kv/{key}", os.urandom(size)) == 200)

    def connect(self) -> socket.socket:
        return socket.create_connection(("127.0.0.1", self.redis), WAIT_SECONDS_MAX)

    def run(self, commands: list[list[bytes]]) -> str:
        """Sends Redis commands, and returns the first line of the last reply. The other replies must have one line."""
        with self.connect() as connection, connection.makefile("rb") as replies:
            for words in commands:
                connection.sendall(b"*%d\r\n" % len(words) + b"".join(b"$%d\r\n%b\r\n" % (len(word), word) for word in words))
            return [replies.readline() for _ in commands][-1].decode().strip()

    def peaks_mib(self) -> tuple[int, int]:
        """The peak of its resident memory, and the same without the pages of the program."""
        status = Path(f"/proc/{self.process.pid}/status").read_text()
        peak, program = (int(status.split(f"{name}:")[1].split()[0]) for name in ("VmHWM", "RssFile"))
        return peak >> 10, (peak - program) >> 10


@dataclass
class Run:
    """The nodes of one case."""

    program: str
    cap: int
    ports: Iterator[int]
    cleanup: ExitStack
    nodes: list[Node] = field(default_factory=list)
    has_failed: bool = False

    def node(self, *flags: str) -> Node:
        self.nodes.append(Node(self, flags))
        return self.nodes[-1]

    def cluster(self, count: int, *flags: str) -> list[Node]:
        first = self.node(*flags)
        nodes = [first] + [self.node("--seed-nodes", f"127.0.0.1:{first.port}", *flags) for _ in range(count - 1)]
        wait_until("all nodes take writes", lambda: first.ask("PUT", f"/kv/ready?ack={1 if '--placement' in flags else count}", b"1") == 200)
        # Partitions move, and the cluster level rises.
        time.sleep(15)
        return nodes

    def measure(self, name: str, work: Work, *, restarts: bool = True) -> None:
        """Prints the highest peak of the nodes, and the result of the work."""
        for node in self.nodes:
            if restarts or node.process.poll() is not None:
                node.restart()
        try:
            result = work()
        except (OSError, http.client.HTTPException, Failure) as error:
            result = f"failed: {error!r}"
            self.has_failed = True
            time.sleep(1)
        if any(node.process.poll() is not None for node in self.nodes):
            self.has_failed = True
            print(f"| {name} | killed | | |", flush=True)
        else:
            peak, data = max(node.peaks_mib() for node in self.nodes)
            print(f"| {name} | {peak} | {data} | {result or ''} |", flush=True)


def together(count: int, work: Work) -> str:
    """Runs some work in several clients at once, and counts the results."""
    with ThreadPoolExecutor(count) as clients:
        results = Counter(clients.map(lambda _: work(), range(count)))
    return ", ".join(f"{times} × {result}" for result, times in results.most_common())


def idle(run: Run) -> None:
    run.node()
    run.measure("an empty node", lambda: time.sleep(1))


def read_history(run: Run, node: Node, name: str) -> None:
    listed = node.folder / "versions"
    for path in ("/sizes", "/conflicts", "/v1/kv/docs/?recurse", "/kv/docs/plan?explain"):
        run.measure(f"{name}: `{path}`", partial(read_when_served, node, path))
    run.measure(f"{name}: `?versions`", partial(read_when_served, node, "/kv/docs/plan?versions", listed))
    with suppress(OSError, ValueError, KeyError):
        oldest = json.loads(listed.read_text())["versions"][-1]["id"]
        run.measure(f"{name}: `?at=`", partial(read_when_served, node, f"/kv/docs/plan?at={oldest}"))
    run.measure(f"{name}: export", partial(read_when_served, node, "/export", node.folder / "export"))


def read_when_served(node: Node, path: str, to: Path | None = None) -> int:
    wait_until("the partitions are served", lambda: node.ask("GET", "/kv?keys_only=true") == 200)
    return node.ask("GET", path, to=to)


def history(run: Run) -> None:
    node = run.node(*HISTORY)
    wait_until("the cluster level has risen", lambda: "level-raised" in (node.folder / "log").read_text())
    name = f"a history of {SAVES * SAVE_BYTES // MB} MB"
    run.measure(f"{name}: its saves", lambda: save_often(node), restarts=False)
    read_history(run, node, name)
    target = run.node(*HISTORY)
    wait_until("the cluster level has risen", lambda: "level-raised" in (target.folder / "log").read_text())
    run.measure(f"{name}: import", lambda: target.ask("POST", "/import", node.folder / "export"))


def save_often(node: Node) -> None:
    for _ in range(SAVES):
        node.put("docs/plan", SAVE_BYTES)


def placed_history(run: Run) -> None:
    nodes = run.cluster(2, *HISTORY, "--placement", "docs/=1x1")
    name = "that history, through another node"
    run.measure(f"{name}: its saves", lambda: save_often(nodes[0]), restarts=False)
    stranger = min(nodes, key=lambda node: sum(file.stat().st_size for file in (node.folder / "data").iterdir()))
    read_history(run, stranger, name)


def siblings(run: Run) -> None:
    node = run.node("--policies", "carts/=siblings")
    name = "32 siblings of 1 MB"

    def write() -> None:
        for _ in range(32):
            node.put("carts/1", MB)

    run.measure(f"{name}: their writes", write, restarts=False)
    read = partial(node.ask, "GET", "/kv/carts/1")
    run.measure(f"{name}: 16 readers", lambda: together(16, read))
    run.measure(f"{name}: 16 readers of JSON", lambda: together(16, partial(read, accept="application/json")))
    run.measure(f"{name}: 16 Redis readers", lambda: together(16, lambda: node.run([[b"GET", b"carts/1"]])[:24]))
    run.measure(f"{name}: 16 listings", lambda: together(16, partial(node.ask, "GET", "/kv")))
    run.measure(f"{name}: 8 exports", lambda: together(8, partial(node.ask, "GET", "/export")))


def subscribers(run: Run) -> None:
    node = run.node()

    def publish(channels: int, size: int, rounds: int) -> None:
        with ExitStack() as connections:
            for number in range(100):
                subscriber = connections.enter_context(node.connect())
                subscriber.sendall(b"SUBSCRIBE %d\r\n" % (number % channels))
                subscriber.recv(100)
            for _ in range(rounds):
                node.run([[b"PUBLISH", b"%d" % (number % channels), b"m" * size] for number in range(100)])

    run.measure("100 subscribers that do not read: 40 MB on one channel", lambda: publish(1, 1000, 400))
    run.measure("100 subscribers that do not read: 10 MB on a channel for each", lambda: publish(100, 100_000, 100))


def batches(run: Run) -> None:
    node = run.node()
    lines = (json.dumps({"op": "put", "key": f"k{number}", "text": os.urandom(7500).hex()}) for number in range(1000))
    body = "\n".join(lines).encode()
    run.measure("two batches of 15 MB", lambda: together(2, partial(node.ask, "POST", "/batch", body)))


def sort(run: Run) -> None:
    node = run.node()
    for first in range(0, 1_000_000, 5000):
        node.run([[b"RPUSH", b"list", *(b"%020d" % number for number in range(first, first + 5000))]])
    run.measure("`SORT` of a million items", lambda: node.run([[b"SORT", b"list", b"ALPHA", b"LIMIT", b"0", b"9"]])[:4])


def restore(run: Run) -> None:
    source = run.node()
    for first in range(0, 400_000, 500):
        source.run([[b"SET", b"k%09d" % number, os.urandom(200)] for number in range(first, first + 500)])
    source.ask("GET", "/backup", to=source.folder / "backup")
    run.nodes.pop().process.stop()
    run.measure("`serve --restore` of 400,000 keys", lambda: not run.node("--restore", str(source.folder / "backup")))


def write_large(node: Node, query: str) -> int | str:
    # A node that has no room closes the connection while the body is on its way.
    with suppress(ConnectionError):
        return node.ask("PUT", f"/kv/{os.urandom(4).hex()}{query}", os.urandom(MB))
    return "closed"


def majority(run: Run, *flags: str) -> None:
    node, *peers = run.cluster(3, *flags)
    for peer in peers:
        peer.process.send_signal(signal.SIGSTOP)
    name = "64 writers of 1 MB for a majority, with paused peers" + (" and partitions" if flags else "")
    run.measure(name, lambda: together(64, partial(write_large, node, "?ack=majority&timeout=5s")), restarts=False)


def placed_values(run: Run) -> None:
    node = run.cluster(2, "--placement", "=16x2")[0]

    def write_and_read() -> int:
        key = os.urandom(4).hex()
        for number in range(25):
            node.put(f"{key}/{number}", MB)
        return max(node.ask("GET", f"/kv/{key}/{number}") for number in range(25))

    run.measure("16 clients write and read 400 values of 1 MB in partitions", lambda: together(16, write_and_read), restarts=False)


CASES: dict[str, Callable[[Run], None]] = {
    "idle": idle,
    "history": history,
    "placed_history": placed_history,
    "siblings": siblings,
    "subscribers": subscribers,
    "batches": batches,
    "sort": sort,
    "restore": restore,
    "majority": majority,
    "placed_majority": lambda run: majority(run, "--placement", "=16x3"),
    "placed_values": placed_values,
}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("program", help="a build of reknit")
    parser.add_argument("cases", nargs="*", help=f"some of {', '.join(CASES)}; all by default")
    parser.add_argument("--cap", type=int, default=256, help="the cap of each node in MiB")
    parser.add_argument("--first-port", type=int, help="use the 100 ports from this one on")
    given = parser.parse_args()
    if unknown := set(given.cases) - CASES.keys():
        parser.error(f"no case is named {', '.join(unknown)}")
    ports = iter(range(given.first_port, given.first_port + 100)) if given.first_port else UNUSED_PORTS
    has_failed = False
    print("| work | peak of resident memory, MiB | without the program | answers |\n|---|---|---|---|")
    for name in given.cases or CASES:
        with ExitStack() as cleanup:
            run = Run(given.program, given.cap, ports, cleanup)
            CASES[name](run)
            has_failed |= run.has_failed
    sys.exit(has_failed)


if __name__ == "__main__":
    main()
