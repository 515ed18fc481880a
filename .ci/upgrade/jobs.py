"""A producer and two workers that share one list through all members, and the record of what became of each job."""

import random
import socket
import threading
from collections import Counter
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager

from cluster import REQUEST_PATIENCE, Cluster, Node, require, wait_until

WORKERS = 2


class Jobs:
    def __init__(self, cluster: Cluster, seed: int, rate: int) -> None:
        self.cluster, self.rate, self.rng = cluster, rate, random.Random(f"{seed} jobs")
        self.sent = 0
        self.acknowledged: set[str] = set()
        # The answer to each pop, or None for one whose outcome is unknown.
        self.pops: list[str | None] = []
        self.counts: Counter[str] = Counter()

    @contextmanager
    def running(self) -> Iterator[None]:
        """Runs the clients during the block. Then each acknowledged job must have reached one worker."""
        is_over, stops = threading.Event(), self.stops()
        with ThreadPoolExecutor(1 + WORKERS) as pool:
            clients = [pool.submit(client, is_over) for client in [self.produce, *[self.work] * WORKERS]]
            try:
                yield
                before = len(self.acknowledged)
                wait_until("the queue accepts jobs", lambda: len(self.acknowledged) > before)
            finally:
                is_over.set()
                for client in clients:
                    client.result()
        wait_until("the queue is empty at each member", lambda: all(map(self.drain, self.cluster.members)))
        self.check(self.stops() - stops)

    def check(self, stops: int) -> None:
        """A pop without an answer may have taken a job. A keeper that stops may hide the last pop of each worker."""
        taken, unknown = Counter(filter(None, self.pops)), self.pops.count(None)
        lost, repeated = self.acknowledged - set(taken), [job for job, count in taken.items() if count > 1]
        self.counts.update(acknowledged=len(self.acknowledged), unanswered=unknown, lost=len(lost), repeated=len(repeated))
        require(len(lost) <= min(unknown, stops * WORKERS), f"no worker got {sorted(lost)}; {unknown} pops had no answer")
        require(len(repeated) <= stops * WORKERS, f"two workers got {repeated}, while {stops} nodes stopped")
        self.acknowledged, self.pops = set(), []

    def produce(self, is_over: threading.Event) -> None:
        while not is_over.wait(1 / self.rate):
            self.sent += 1
            if ask(self.any_node(), f"LPUSH jobs job{self.sent}"):
                self.acknowledged.add(f"job{self.sent}")

    def work(self, is_over: threading.Event) -> None:
        while not is_over.wait(1 / self.rate):
            self.pops.append(ask(self.any_node(), "RPOP jobs"))

    def drain(self, node: Node) -> bool:
        while job := ask(node, "RPOP jobs"):
            self.pops.append(job)
        return ask(node, "LLEN jobs") == "0"

    def any_node(self) -> Node:
        return self.rng.choice([node for node in self.cluster.members if node.is_open])

    def stops(self) -> int:
        return sum(node.stops for node in self.cluster.members)


def ask(node: Node, command: str) -> str | None:
    """The number or text that a Redis command returns, with "" for nil. None stands for an error or a lost connection."""
    try:
        with socket.create_connection(("127.0.0.1", node.redis_port), REQUEST_PATIENCE) as connection:
            connection.sendall(f"{command}\r\n".encode())
            with connection.makefile() as lines:
                line = lines.readline().strip()
                if line.startswith("$"):
                    return "" if line == "$-1" else lines.readline().strip()
                return line[1:] if line.startswith(":") else None
    except OSError:
        return None
