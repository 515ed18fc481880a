#!/usr/bin/env python3
"""Runs jobs with producers and workers at three nodes, and counts the lost and the repeated ones.

A job is a hash and an entry in a list, made in one transaction. It is lost if its producer got a reply and no worker ran
it. The killed node is the keeper. It dies after half of the jobs, and does not return. Its clients move to another node.
Exits with 1 if a job lacks its hash, or if one is lost or repeated although no node was killed.
"""

import argparse
import asyncio
import os
import signal
import time
from collections import Counter
from contextlib import ExitStack, suppress
from dataclasses import dataclass, field
from functools import partial

from nodes import wait_until
from workloads import WAIT_SECONDS_MAX, Server, started

WORKERS_PER_NODE = 8
# The number of jobs in one pipeline of a producer.
BATCH = 10
# Producers pause while this many jobs wait, so that they still work when a node is killed.
BACKLOG_MAX = 300


class Client:
    """A connection that moves to the next node after a failure."""

    def __init__(self, servers: list[Server], node: int) -> None:
        self.servers, self.node = servers, node
        self.streams: tuple[asyncio.StreamReader, asyncio.StreamWriter] | None = None

    async def ask(self, *commands: str) -> list[str] | None:
        """All values in the replies, or None after an error."""
        with suppress(OSError, asyncio.IncompleteReadError):
            self.streams = self.streams or await asyncio.open_connection("127.0.0.1", self.servers[self.node].redis)
            reader, writer = self.streams
            writer.write("".join(f"{command}\r\n" for command in commands).encode())
            values, left = [], len(commands)
            while left:
                line = (await reader.readuntil()).decode().strip()
                left -= 1
                if line.startswith("*"):
                    left += max(int(line[1:]), 0)
                elif line.startswith("$"):
                    left += line != "$-1"
                else:
                    values.append(line)
            return None if any(value.startswith("-") for value in values) else values
        self.close()
        self.node = (self.node + 1) % len(self.servers)
        return None

    def close(self) -> None:
        if self.streams:
            self.streams[1].close()
        self.streams = None


@dataclass
class Run:
    jobs: int
    pop: str
    victim: Server | None
    begun: int = 0
    producers: int = 3
    made: set[str] = field(default_factory=set)
    ran: Counter[str] = field(default_factory=Counter)
    without_hash: int = 0
    errors: int = 0
    last: float = field(default_factory=time.monotonic)
    pause: float = 0

    async def produce(self, client: Client) -> None:
        while self.begun < self.jobs:
            names = [f"job:{number}" for number in range(self.begun, min(self.begun + BATCH, self.jobs))]
            self.begun += len(names)
            lines = [line for name in names for line in ("MULTI", f"HSET {name} f v", f"LPUSH queue {name}", "EXEC")]
            if await client.ask(*lines):
                self.made.update(names)
            else:
                self.errors += 1
            while len(self.made) - len(self.ran) > BACKLOG_MAX and time.monotonic() - self.last < 1:
                await asyncio.sleep(0.01)
        self.producers -= 1

    async def work(self, client: Client) -> None:
        while (reply := await client.ask(self.pop)) != [] or self.producers:
            self.errors += reply is None
            if not reply:
                continue
            name, now = reply[-1], time.monotonic()
            self.ran[name] += 1
            self.pause, self.last = max(self.pause, now - self.last), now
            if self.victim and len(self.ran) >= self.jobs // 2:
                os.kill(self.victim.pid, signal.SIGKILL)
                self.victim = None
            if await client.ask(f"HGET {name} f") == []:
                self.without_hash += 1
            while "taken" in self.pop and await client.ask(f"LREM taken -1 {name}") is None:
                self.errors += 1

    async def play(self, servers: list[Server]) -> float:
        """Returns the jobs per second."""
        began, clients = time.monotonic(), [Client(servers, n % 3) for n in range(3 + 3 * WORKERS_PER_NODE)]
        await asyncio.gather(*map(self.produce, clients[:3]), *map(self.work, clients[3:]))
        # A reliable queue runs the jobs that no worker has confirmed.
        self.ran.update(await clients[1].ask("LRANGE taken 0 -1") or [])
        for client in clients:
            client.close()
        return len(self.ran) / (self.last - began)


def measure(program: str, jobs: int, pop: str, kills: bool) -> bool:
    with ExitStack() as stack:
        first = stack.enter_context(started(program))
        others = [stack.enter_context(started(program, "--seed-nodes", f"127.0.0.1:{first.port}")) for _ in range(2)]
        servers = sorted([first, *others], key=lambda server: f"n{server.port}")
        wait_for = partial(wait_until, seconds=WAIT_SECONDS_MAX, pause=0.2)
        wait_for("each node takes a write", lambda: all(server.ask(f"SADD nodes {server.port}").startswith(b":") for server in servers))
        wait_for("each node has all writes", lambda: all(server.ask("SCARD nodes").startswith(b":3") for server in servers))
        run = Run(jobs, pop, servers[0] if kills else None)
        rate = asyncio.run(run.play(servers))
    lost, repeated = len(run.made - run.ran.keys()), run.ran.total() - len(run.ran)
    counts = " | ".join(f"{n:,.0f}" for n in (len(run.made), lost, repeated, run.without_hash, run.errors, rate))
    print(f"| `{pop.split()[0]}` | {'keeper' if kills else 'none'} | {counts} | {run.pause:.1f} |", flush=True)
    return not run.without_hash and (kills or lost + repeated + run.errors == 0)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("program", help="a build of reknit")
    parser.add_argument("--jobs", type=int, default=100_000)
    given = parser.parse_args()
    print("| pop | killed | jobs | lost | repeated | without hash | errors | per second | longest pause, s |")
    print("|---" * 9 + "|")
    runs = [("BRPOP queue 2", False), ("BRPOP queue 2", True), ("BLMOVE queue taken RIGHT LEFT 2", True)]
    results = [measure(given.program, given.jobs, pop, kills) for pop, kills in runs]
    raise SystemExit(not all(results))


if __name__ == "__main__":
    main()
