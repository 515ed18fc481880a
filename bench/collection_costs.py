#!/usr/bin/env python3
"""The rates of writes to collections beside Redis with `appendfsync always`, and how their cost grows with size and age.

Needs Linux, `redis-server` and `redis-benchmark`. A cost is the processor time of the node for one command.
"""

import argparse
import socket
import statistics
import time
from collections.abc import Iterable
from pathlib import Path

from workloads import Server, started

SMALL = 1000
BATCH = 1000
ROUNDS = 7
# A quiet node has flushed its log after this time.
FLUSH_SECONDS = 35
SETTLE_SECONDS_MAX = 8
RATES = {
    "HSET": ["HSET h __rand_int__ value"],
    "SADD": ["SADD s __rand_int__"],
    "ZADD": ["ZADD z __rand_int__ __rand_int__"],
    "LPUSH with RPOP": ["LPUSH l value", "RPOP l"],
}
# For each type: its write, an element with a number, its count, and its pop. Hashes have the index of sets.
TYPES = {
    "list": ("LPUSH", "v{0}", "LLEN", "RPOP"),
    "set": ("SADD", "m{0}", "SCARD", "SPOP"),
    "sorted set": ("ZADD", "{0} m{0}", "ZCARD", "ZPOPMIN"),
}


def send(server: Server, commands: Iterable[str]) -> None:
    """Sends one command after the other, and stops at an error or a missing element."""
    with socket.create_connection(("127.0.0.1", server.redis)) as connection, connection.makefile("rb") as replies:
        for command in commands:
            connection.sendall(f"{command}\r\n".encode())
            lines = 1
            while lines:
                line = replies.readline()
                if not line or line.startswith((b"-", b"$-1", b"*-1", b"*0")):
                    raise SystemExit(f"{command[:40]} was answered with {line!r}")
                lines += int(line[1:]) - 1 if line.startswith(b"*") else line.startswith(b"$") - 1


def seconds(server: Server) -> float:
    """The processor time of a process, from the clock that `clock_getcpuclockid` names. /proc has only ticks of 10 ms."""
    return time.clock_gettime(~server.pid << 3 | 2)


def settle(server: Server) -> None:
    """Waits for the background work after a load."""
    deadline, before = time.monotonic() + SETTLE_SECONDS_MAX, -1.0
    while seconds(server) - before > 0.02 and time.monotonic() < deadline:
        before = seconds(server)
        time.sleep(0.25)


def rate(program: str, commands: list[str], count: int) -> float:
    with started(program) as server:
        began = time.monotonic()
        for command in commands:
            server.load(count, count, command.split())
        return count * len(commands) / (time.monotonic() - began)


class Subject:
    """One collection on a node of its own."""

    def __init__(self, server: Server, kind: str) -> None:
        self.server, self.written = server, 0
        self.write, self.element, self.count, self.pop = TYPES[kind]

    def addition(self, elements: int) -> str:
        self.written += elements
        return f"{self.write} k " + " ".join(map(self.element.format, range(self.written - elements, self.written)))

    def costs(self, samples: int) -> dict[str, float]:
        """One round of each operation, in µs. The size is the same afterwards."""
        operations = {
            "write": [self.addition(1) for _ in range(samples)],
            "count": [f"{self.count} k"] * samples,
            "pop": [f"{self.pop} k"] * samples,
            "renewal": ["EXPIRE k 86400"] * samples,
        }
        found = {}
        for name, commands in operations.items():
            before = seconds(self.server)
            send(self.server, commands)
            found[name] = (seconds(self.server) - before) * 1e6 / samples
        return found


def growth(subject: Subject, small: Subject, kind: str, elements: int, samples: int) -> None:
    def compare(state: str) -> None:
        """The collections take turns, because the speed of a machine varies."""
        settle(subject.server)
        rounds = [(subject.costs(samples), small.costs(samples)) for _ in range(ROUNDS)]
        factors = (statistics.median(own[name] / other[name] for own, other in rounds) for name in rounds[0][0])
        peak = subject.server.number("status", "VmHWM") >> 10
        print(f"| {kind} | {state} |", *(f"{factor:.2f} |" for factor in factors), f"{peak} |", flush=True)

    batches = range(elements // BATCH)
    for each in (subject, small):
        send(each.server, [each.addition(SMALL)])
    send(subject.server, (subject.addition(BATCH) for _ in batches))
    compare(f"with {elements:,}")
    send(subject.server, (f"{subject.pop} k {BATCH}" for _ in batches))
    compare(f"after {elements:,} pops")
    time.sleep(FLUSH_SECONDS)
    compare(f"{FLUSH_SECONDS} s later")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("program", type=Path, help="a build of reknit")
    parser.add_argument("--requests", type=int, default=30_000, help="for each rate, over 16 connections; 0 for no rates")
    parser.add_argument("--elements", type=int, default=1_000_000, help="to add and to pop")
    parser.add_argument("--samples", type=int, default=200, help="commands in each round of a cost")
    parser.add_argument("--types", nargs="*", choices=TYPES, default=list(TYPES))
    parser.add_argument("--memory", help="the setting `memory` for the costs")
    given = parser.parse_args()
    program = str(given.program.resolve())
    if given.requests:
        print("| commands | Reknit, per second | Redis, per second | ratio |\n" + "|---" * 4 + "|")
        for name, commands in RATES.items():
            rounds = [[rate(server, commands, given.requests) for server in (program, "redis-server")] for _ in range(3)]
            ours, theirs = map(statistics.median, zip(*rounds, strict=True))
            print(f"| {name} | {ours:,.0f} | {theirs:,.0f} | {ours / theirs:.2f} |", flush=True)
    print(f"\n| type | time ÷ that with {SMALL:,} | write | count | pop | renewal | peak MiB |\n" + "|---" * 7 + "|")
    flags = ["--memory", given.memory] if given.memory else []
    for kind in given.types:
        with started(program, *flags) as one, started(program, *flags) as other:
            growth(Subject(one, kind), Subject(other, kind), kind, given.elements, given.samples)


if __name__ == "__main__":
    main()
