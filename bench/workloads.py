#!/usr/bin/env python3
"""The cost of everyday work, beside Redis with `appendfsync always`, at N and 10 N keys.

Needs Linux, `redis-server` and `redis-benchmark`. Bytes are those that a process gives to read and write calls.
"""

import argparse
import socket
import subprocess
import tempfile
import time
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass
from pathlib import Path
from statistics import median

from nodes import Process, free_port, wait_until

KEY = "session:0123456789ab__rand_int__"
LIMITER = "if redis.call('INCR', KEYS[1]) == 1 then redis.call('EXPIRE', KEYS[1], 2) end"
WAIT_SECONDS_MAX = 900


@dataclass
class Server:
    """A running server with a Redis port. Peers of Reknit use `port`."""

    pid: int
    port: int
    redis: int

    def number(self, file: str, name: str) -> int:
        return int(Path(f"/proc/{self.pid}/{file}").read_text().split(f"{name}:")[1].split()[0])

    def seconds(self) -> float:
        """Its processor time."""
        return sum(map(int, Path(f"/proc/{self.pid}/stat").read_text().rsplit(")", 1)[1].split()[11:13])) / 100

    def ask(self, command: str) -> bytes:
        try:
            with socket.create_connection(("127.0.0.1", self.redis)) as connection:
                connection.sendall(f"{command}\r\n".encode())
                return connection.recv(256)
        except OSError:
            return b""

    def load(self, count: int, keys: int, command: list[str], pipeline: int = 1) -> float:
        """Sends a command for random keys over 16 connections, and returns the 99th percentile in ms."""
        options = f"--csv -c 16 -p {self.redis} -n {count} -r {keys} -P {pipeline}".split()
        report = subprocess.run(["redis-benchmark", *options, *command], capture_output=True, text=True, check=True)
        return float(report.stdout.split(",")[-2].strip('"'))


@contextmanager
def started(program: str, *flags: str) -> Iterator[Server]:
    port, redis = free_port(), free_port()
    if program == "redis-server":
        words = ["--save", "", *f"--bind 127.0.0.1 --port {redis} --appendonly yes --appendfsync always --dir".split()]
    else:
        words = ["serve", *flags, *f"--node-id n{port} --port {port} --redis-port {redis} --data-dir".split()]
    with tempfile.TemporaryDirectory() as folder, Process(program, *words, folder) as process:
        server = Server(process.pid, port, redis)
        process.wait_until_ready(program, lambda: server.ask("PING").startswith(b"+"), WAIT_SECONDS_MAX, 0.2)
        yield server


def measure(server: Server, name: str, loads: list[tuple[int, int, list[str]]], pipeline: int = 1) -> None:
    began, seconds, written = time.monotonic(), server.seconds(), server.number("io", "wchar")
    slow, count = max(server.load(*load, pipeline) for load in loads), sum(load[0] for load in loads)
    rate, micros = count / (time.monotonic() - began), (server.seconds() - seconds) * 1e6 / count
    size, memory = (server.number("io", "wchar") - written) // count, server.number("status", "VmHWM") >> 10
    print(f"| {name} | {rate:,.0f} | {slow:.1f} | {micros:.0f} | {size:,} | {memory} |", flush=True)


def everyday(program: str, keys: int, flags: list[str]) -> None:
    name, login = f"{keys:,} | {Path(program).name}", ["SETEX", KEY, "86400", "v" * 200]
    with started(program, *flags) as server:
        server.load(2 * keys, keys, login, 64)
        measure(server, f"sessions | {name}", [(150_000, keys, login)])
        measure(server, f"rate limiter | {name}", [(60_000, keys, ["EVAL", LIMITER, "1", "hits:__rand_int__"])])
        sizes = [(9000, 200), (900, 10_000), (100, 100_000)] * 4
        measure(server, f"mixed sizes | {name}", [(count, keys, ["SET", KEY, "v" * size]) for count, size in sizes])


def grow(program: str, millions: int, flags: list[str]) -> None:
    """Loads new keys. A second node copies the first million."""
    with started(program, *flags) as server:
        for million in range(1, millions + 1):
            load = (1_000_000, 2**31 - 1, ["SET", KEY, "v" * 200])
            measure(server, f"load | million {million} | {Path(program).name}", [load], 64)
        if millions == 1:
            time.sleep(40)
            read, keys, began = server.number("io", "rchar"), server.ask("DBSIZE"), time.monotonic()
            with started(program, "--seed-nodes", f"127.0.0.1:{server.port}") as copy:
                wait_until("the copy has all keys", lambda: copy.ask("DBSIZE") == keys, WAIT_SECONDS_MAX, 0.2)
            size = (server.number("io", "rchar") - read) // 1_000_000
            print(f"A copy took {time.monotonic() - began:.0f} s, and its source read {size:,} bytes for each key.")


def reads(programs: list[str], keys: int, flags: list[str]) -> None:
    """Reads stores that were written in random order. The programs take turns, because the speed of a machine varies."""
    loads = {
        "GET of 10,000 keys": (200_000, 10_000, ["GET", KEY], 16),
        "GET of all keys": (100_000, keys, ["GET", KEY], 16),
        "GET of absent keys": (100_000, keys, ["GET", f"{KEY}x"], 16),
        "listing of one key": (10_000, keys, ["KEYS", f"{KEY}*"], 1),
        "listing of 1,000 keys": (320, keys, ["SCAN", "0", "COUNT", "1000"], 1),
    }

    def micros(server: Server, name: str) -> float:
        before = server.seconds()
        server.load(*loads[name])
        return (server.seconds() - before) * 1e6 / loads[name][0]

    with ExitStack() as running:
        servers = [running.enter_context(started(program, *flags)) for program in programs]
        for server in servers:
            server.load(2 * keys, keys, ["SET", KEY, "v" * 200], 64)
        time.sleep(40)
        print("| processor, µs |", *(f"{Path(program).name} |" for program in programs))
        print("|---" * (len(programs) + 1) + "|")
        for name in loads:
            rounds = [[micros(server, name) for server in servers] for _ in range(9)]
            print(f"| {name} |", *(f"{median(times):.1f} |" for times in zip(*rounds, strict=True)), flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("programs", nargs="+", help="builds of reknit")
    parser.add_argument("--keys", type=int, default=30_000, help="N")
    parser.add_argument("--load", type=int, help="instead, load this many million keys; with 1, also copy them")
    parser.add_argument("--reads", action="store_true", help="instead, read and list N keys")
    parser.add_argument("--memory", help="the setting `memory`")
    given = parser.parse_args()
    flags = ["--memory", given.memory] if given.memory else []
    if given.reads:
        reads(given.programs, given.keys, flags)
        return
    print("| work | keys | server | per second | p99, ms | processor, µs | bytes written | peak MiB |")
    print("|---" * 8 + "|")
    if given.load:
        for program in given.programs:
            grow(program, given.load, flags)
        return
    for keys in (given.keys, 10 * given.keys):
        for program in (*given.programs, "redis-server"):
            everyday(program, keys, flags)


if __name__ == "__main__":
    main()
