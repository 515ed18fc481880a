#!/usr/bin/env python3
"""The rates of writes to collections beside Redis with `appendfsync always`, and how their cost grows with size and age.
Also the longest wait of a second client, and the peak memory, during commands on a large collection.

Needs Linux, `redis-server` and `redis-benchmark`. A cost is the processor time of the node for one command.
"""

import argparse
import socket
import statistics
import time
from collections.abc import Callable, Iterable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from workloads import Server, started

SMALL = 1000
BATCH = 1000
ROUNDS = 7
# A quiet node has flushed its log after this time.
FLUSH_SECONDS = 35
SETTLE_SECONDS_MAX = 8
# Maximum wait for the work that follows a command, such as the tombstones of a removal.
WORK_SECONDS_MAX = 120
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
# For each type: its write, an element, its count, and the commands beside a second client. {0} is the middle element.
LONG_COMMANDS = {
    "list": (
        ("RPUSH", "v{0}", "LLEN"),
        ["LINDEX k {0}", "LRANGE k 0 -1", "LPOS k none", "LREM k 0 none", "SORT k ALPHA LIMIT 0 9", "RENAME k t", "LTRIM k 0 9"],
    ),
    "hash": (("HSET", "f{0} v", "HLEN"), ["HKEYS k", "HGETALL k", "DEL k"]),
    "set": (("SADD", "m{0}", "SCARD"), ["SMEMBERS k", "SINTERCARD 2 k k", "SUNIONSTORE t k", "SPOP k 60000", "UNLINK k"]),
    "sorted set": (
        ("ZADD", "{0} m{0}", "ZCARD"),
        ["ZRANK k m{0}", "ZCOUNT k {0} +inf", "ZRANGE k 0 -1", "ZRANGESTORE t k 0 59999", "ZREMRANGEBYSCORE k 9 +inf"],
    ),
    "stream": (("XADD", "* f v", "XLEN"), ["XRANGE k - +", "XTRIM k MAXLEN 9"]),
}
END_MARK = b"end-of-replies\r\n"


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


def settle(server: Server, seconds_max: float = SETTLE_SECONDS_MAX, quiet_seconds: float = 0.02) -> None:
    """Waits for the background work after a load, until a quarter of a second takes little processor time."""
    deadline, before = time.monotonic() + seconds_max, -1.0
    while seconds(server) - before > quiet_seconds and time.monotonic() < deadline:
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


def first_reply_bytes(server: Server, commands: list[str]) -> bytes:
    """Sends a pipeline and reads its replies without parsing them, which would delay other threads of this program."""
    with socket.create_connection(("127.0.0.1", server.redis)) as connection:
        connection.sendall("".join(f"{command}\r\n" for command in commands).encode() + b"ECHO " + END_MARK)
        head = tail = b""
        while not tail.endswith(END_MARK):
            if not (part := connection.recv(1 << 20)):
                raise SystemExit(f"{commands[0][:40]} ended the connection after {head!r}")
            head, tail = head or part[:80], tail[-len(END_MARK) :] + part[-len(END_MARK) :]
        return head


def longest_wait(server: Server, is_over: Callable[[], bool]) -> float:
    """Writes and reads another key a hundred times per second. Returns the longest wait in seconds."""
    longest = 0.0
    with socket.create_connection(("127.0.0.1", server.redis)) as connection:
        while not is_over():
            for command in (b"SET other v\r\n", b"STRLEN other\r\n"):
                began = time.monotonic()
                connection.sendall(command)
                if (reply := connection.recv(256))[:1] not in (b"+", b":"):
                    raise SystemExit(f"the second client got {reply!r}")
                longest = max(longest, time.monotonic() - began)
            time.sleep(0.01)
    return longest


def stall(server: Server, command: str) -> str:
    """The time of a command, and the longest wait and the peak memory until the work behind it has ended."""

    def run() -> str:
        time.sleep(0.05)
        began = time.monotonic()
        is_refused = first_reply_bytes(server, [command]).startswith(b"-")
        took = f"{(time.monotonic() - began) * 1000:,.0f}"
        settle(server, WORK_SECONDS_MAX, 0.1)
        return f"refused after {took}" if is_refused else took

    # This resets the peak.
    Path(f"/proc/{server.pid}/clear_refs").write_text("5")
    before = server.number("status", "VmRSS") >> 10
    with ThreadPoolExecutor(1) as pool:
        work = pool.submit(run)
        wait = longest_wait(server, work.done)
    return f"{work.result()} | {wait * 1000:,.0f} | {before} to {server.number('status', 'VmHWM') >> 10}"


def stalls(server: Server, kind: str, elements: int) -> list[str]:
    """Measures each long command of a type on a collection of at least nine tenths of this size."""
    (write, element, count), commands = LONG_COMMANDS[kind]
    found = []
    for command in commands:
        if int(server.ask(f"{count} k")[1:]) * 10 < elements * 9:
            for first in range(0, elements, BATCH):
                batch = [element.format(number) for number in range(first, first + BATCH)]
                first_reply_bytes(server, [f"{write} k {it}" for it in (batch if kind == "stream" else [" ".join(batch)])])
        send(server, ["DEL t"])
        settle(server, WORK_SECONDS_MAX)
        found.append(stall(server, command.format(elements // 2)))
    return found


def compare_stalls(program: str, flags: list[str], elements: int) -> None:
    print(f"\n| with {elements:,} elements | ms | longest wait, ms | MiB | Redis: ms | longest wait, ms | MiB |")
    print("|---" * 7 + "|")
    for kind, (_, commands) in LONG_COMMANDS.items():
        columns = []
        for name in (program, "redis-server"):
            with started(name, *flags) as server:
                columns.append(stalls(server, kind, elements))
        for command, ours, theirs in zip(commands, *columns, strict=True):
            print(f"| {kind}: `{command.format(elements // 2)}` | {ours} | {theirs} |", flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("program", type=Path, help="a build of reknit")
    parser.add_argument("--requests", type=int, default=30_000, help="for each rate, over 16 connections; 0 for no rates")
    parser.add_argument("--elements", type=int, default=1_000_000, help="to add and to pop")
    parser.add_argument("--samples", type=int, default=200, help="commands in each round of a cost")
    parser.add_argument("--types", nargs="*", choices=TYPES, default=list(TYPES))
    parser.add_argument("--no-waits", action="store_true", help="leave out the waits of a second client")
    parser.add_argument("--memory", help="the setting `memory` for the costs and the waits")
    given = parser.parse_args()
    program = str(given.program.resolve())
    if given.requests:
        print("| commands | Reknit, per second | Redis, per second | ratio |\n" + "|---" * 4 + "|")
        for name, commands in RATES.items():
            rounds = [[rate(server, commands, given.requests) for server in (program, "redis-server")] for _ in range(3)]
            ours, theirs = map(statistics.median, zip(*rounds, strict=True))
            print(f"| {name} | {ours:,.0f} | {theirs:,.0f} | {ours / theirs:.2f} |", flush=True)
    flags = ["--memory", given.memory] if given.memory else []
    if not given.no_waits:
        compare_stalls(program, flags, given.elements)
    if given.types:
        print(f"\n| type | time ÷ that with {SMALL:,} | write | count | pop | renewal | peak MiB |\n" + "|---" * 7 + "|")
    for kind in given.types:
        with started(program, *flags) as one, started(program, *flags) as other:
            growth(Subject(one, kind), Subject(other, kind), kind, given.elements, given.samples)


if __name__ == "__main__":
    main()
