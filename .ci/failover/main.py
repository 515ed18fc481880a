#!/usr/bin/env python3
"""Kills the server that Sentinel clients use, and starts it again. Prints the longest pause and the failed requests of each.

Usage: .ci/failover/main.py PROGRAM CLIENT...
PROGRAM is reknit or redis-server. The clients are redis-py, ioredis, redis-rb and go-redis, which must be installed.
Each writes every 10 ms with its default settings, and prints `ok` or `failed`.
"""

import contextlib
import itertools
import os
import socket
import subprocess
import sys
import tempfile
import threading
import time
from functools import partial
from pathlib import Path

from nodes import Process, free_port, wait_until

HERE = Path(__file__).resolve().parent
CLIENTS = {
    "redis-py": [sys.executable, "redis_py_test.py"],
    "ioredis": ["node", "ioredis.js"],
    "redis-rb": ["ruby", "redis_rb.rb"],
    "go-redis": ["go", "run", "go_redis.go"],
}
# Time in seconds for which the clients are watched once the servers are ready.
WATCH = 3
# Reknit calls a member down after about this time, too. Redis's default is ten times as long.
DOWN_AFTER_MS = 3000

wait_for = partial(wait_until, seconds=120, pause=0.1)


def ask(port: int, line: str) -> str:
    with contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", port), timeout=5) as connection:
        connection.sendall(f"{line}\r\n".encode())
        return connection.recv(65536).decode()
    return ""


class Servers:
    """Three nodes of Reknit, or three servers of Redis with three Sentinels."""

    def __init__(self, stack: contextlib.ExitStack, program: str) -> None:
        self.stack, self.folder = stack, Path(stack.enter_context(tempfile.TemporaryDirectory()))
        self.is_redis = program.endswith("redis-server")
        self.ports, others = [free_port() for _ in range(3)], [free_port() for _ in range(3)]
        self.sentinels = others if self.is_redis else self.ports
        self.commands: dict[int, list[str]] = {}
        for number, (port, other) in enumerate(zip(self.ports, others, strict=True)):
            if self.is_redis:
                flags = f"--bind 127.0.0.1 --port {port} --dbfilename {port}.rdb --repl-diskless-sync-delay 0"
                join = f" --replicaof 127.0.0.1 {self.ports[0]}"
                settings = f"sentinel monitor mymaster 127.0.0.1 {self.ports[0]} 2\n"
                settings += f"sentinel down-after-milliseconds mymaster {DOWN_AFTER_MS}\nbind 127.0.0.1\nport {other}\n"
                (self.folder / f"{other}.conf").write_text(settings)
                self.commands[other] = [program, f"{other}.conf", "--sentinel"]
            else:
                flags = f"serve --node-id n{number} --port {other} --redis-port {port}"
                join = f" --seed-nodes 127.0.0.1:{others[0]}"
            self.commands[port] = [program, *(flags + (join if number else "")).split()]
        self.processes = {port: self.start(port) for port in self.commands}

    def start(self, port: int) -> Process:
        return self.stack.enter_context(Process(*self.commands[port], cwd=self.folder, is_group=True))

    def named(self) -> set[str]:
        """The ports that the Sentinels name."""
        replies = [ask(port, "SENTINEL GET-MASTER-ADDR-BY-NAME mymaster") for port in self.sentinels]
        return {reply.split()[-1] if reply.startswith("*2") else "" for reply in replies}

    def is_whole(self) -> bool:
        if self.is_redis:
            is_ready = sum("link_status:up" in ask(port, "INFO replication") for port in self.ports) == 2
            is_ready &= all("slaves=2,sentinels=3" in ask(port, "INFO sentinel") for port in self.sentinels)
        else:
            is_ready = all(ask(port, "PING").startswith("+") for port in self.ports)
        named = self.named()
        return is_ready and len(named) == 1 and "" not in named


class Client:
    def __init__(self, stack: contextlib.ExitStack, name: str, sentinels: list[int]) -> None:
        self.name = name
        self.process = Process(*CLIENTS[name], *sentinels, cwd=HERE, output=subprocess.PIPE, errors=subprocess.DEVNULL, is_group=True)
        stack.enter_context(self.process)
        self.written: list[float] = []
        self.failed: list[float] = []
        threading.Thread(target=self.listen, daemon=True).start()

    def listen(self) -> None:
        for line in self.process.stdout or []:
            (self.written if line == b"ok\n" else self.failed).append(time.monotonic())

    def wait_for_writes(self) -> None:
        count = len(self.written)
        wait_for(f"{self.name} writes", lambda: len(self.written) > count + 10 or self.process.poll() is not None)
        if self.process.poll() is not None:
            sys.exit(f"FAILED: {self.name} has ended; is it installed?")

    def since(self, began: float) -> str:
        times = [began, *(at for at in self.written if at > began), time.monotonic()]
        pause = max(later - earlier for earlier, later in itertools.pairwise(times))
        return f"pause {pause:.1f} s, {sum(at > began for at in self.failed)} failed"


def watch(event: str, began: float, clients: list[Client]) -> None:
    for client in clients:
        client.wait_for_writes()
    time.sleep(WATCH)
    for client in clients:
        print(f"{client.name:9} {event:9} {client.since(began)}", flush=True)


def main(stack: contextlib.ExitStack) -> None:
    servers = Servers(stack, os.path.abspath(sys.argv[1]))
    wait_for("the servers are ready", servers.is_whole)
    clients = [Client(stack, name, servers.sentinels) for name in sys.argv[2:]]
    for client in clients:
        client.wait_for_writes()
    port = int(servers.named().pop())
    began = time.monotonic()
    servers.processes[port].stop()
    watch("killed", began, clients)
    began = time.monotonic()
    servers.start(port)
    wait_for("the server has returned", servers.is_whole)
    watch("returned", began, clients)
    if str(port) in servers.named():
        sys.exit("FAILED: the returned server has taken the clients back")


if __name__ == "__main__":
    with contextlib.ExitStack() as resources:
        main(resources)
