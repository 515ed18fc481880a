"""Real processes of `reknit serve` on this host, and requests to them."""

import http.client
import json
import signal
import socket
import time
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import nodes
from nodes import Failure, Process, free_port, last_line

# Maximum time in seconds for anything that must happen, and for one request.
PATIENCE = 120
REQUEST_PATIENCE = 20
NETWORK_ERRORS = (OSError, http.client.HTTPException)
# A node counts these only if it cannot understand a peer or its own disk.
FAULT_COUNTERS = ("malformed", "corrupt", "rejected")


def require(is_true: object, problem: str) -> None:
    if not is_true:
        raise Failure(problem)


def wait_until(what: str, is_so: Callable[[], object]) -> None:
    nodes.wait_until(what, is_so, PATIENCE, 0.2, NETWORK_ERRORS)


@dataclass(frozen=True)
class Program:
    """A build of `reknit`, with the flags that only this build gets."""

    name: str
    path: Path
    flags: tuple[str, ...] = ()


@dataclass(frozen=True)
class Answer:
    status: int
    body: bytes
    context: str | None


class Node:
    """A data directory with its ports. Different programs can run on it, one after the other."""

    def __init__(self, name: str, folder: Path, ports: tuple[int, int], flags: list[str]) -> None:
        self.name, self.flags = name, flags
        self.port, self.redis_port = ports
        self.address = f"127.0.0.1:{self.port}"
        self.data, self.log = folder / name, folder / f"{name}.log"
        self.process: Process | None = None
        # Whether clients send requests to this node.
        self.is_open = False
        self.stops = 0

    def launch(self, program: Program, *more: str, log: Path | None = None) -> Process:
        own = ["--node-id", self.name, "--port", str(self.port), "--redis-port", str(self.redis_port)]
        log = log or self.log
        with log.open("a") as file:
            file.write(f"=== {program.name}\n")
        self.process = Process(program.path, "serve", *own, "--data-dir", self.data, *self.flags, *program.flags, *more, output=log)
        return self.process

    def start(self, program: Program, *more: str) -> None:
        name, process = f"{self.name} with {program.name}", self.launch(program, *more)
        process.wait_until_ready(name, lambda: self.ask("GET", "/readyz").status == 200, PATIENCE, 0.2, NETWORK_ERRORS)
        self.is_open = True

    def stop(self, how: signal.Signals = signal.SIGTERM) -> None:
        """Stops the process while clients still send requests to it."""
        assert self.process
        self.check_counters()
        self.process.send_signal(how)
        self.stops += 1
        self.is_open = False
        wait_until(f"{self.name} stops", lambda: self.process and self.process.poll() is not None)
        require(how != signal.SIGTERM or self.process.returncode == 0, f"{self.name} stops with an error: {last_line(self.log)}")

    def kill(self) -> None:
        self.is_open = False
        if self.process:
            self.process.stop()

    def check_counters(self) -> None:
        for line in self.ask("GET", "/metrics").body.decode().splitlines():
            name, _, value = line.rpartition(" ")
            is_fault = not line.startswith(("#", "reknit_http")) and any(word in name for word in FAULT_COUNTERS)
            require(not is_fault or float(value) == 0, f"{self.name} has counted {line}")

    def ask(self, method: str, path: str, body: str | None = None, context: str | None = None) -> Answer:
        headers = {"Content-Type": "text/plain", "Accept": "application/json"}
        connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=REQUEST_PATIENCE)
        try:
            connection.request(method, path, body, headers | ({"X-Reknit-Context": context} if context else {}))
            response = connection.getresponse()
            return Answer(response.status, response.read(), response.getheader("X-Reknit-Context"))
        finally:
            connection.close()

    def json(self, path: str) -> Any:
        answer = self.ask("GET", path)
        if answer.status != 200:
            raise http.client.HTTPException(f"{self.name} answers {answer.status} to GET {path}")
        return json.loads(answer.body)

    def increment(self, key: str) -> bool:
        """Whether the node has acknowledged the increment."""
        with socket.create_connection(("127.0.0.1", self.redis_port), REQUEST_PATIENCE) as connection:
            connection.sendall(f"INCR {key}\r\n".encode())
            return connection.recv(256).startswith(b":")

    def alive(self) -> set[str]:
        return {member["id"] for member in self.json("/members/") if member["state"] == "alive"}


class Cluster:
    """Nodes with common flags. Leaving the `with` block ends all their processes."""

    def __init__(self, folder: Path, flags: Sequence[str]) -> None:
        folder.mkdir(parents=True)
        self.folder, self.flags = folder, list(flags)
        self.members: list[Node] = []
        self.created: list[Node] = []

    def __enter__(self) -> None:
        pass

    def __exit__(self, *_: object) -> None:
        for node in self.created:
            node.kill()

    def create(self, name: str, seeds: Sequence[Node] = ()) -> Node:
        """A node with an empty disk. It does not run yet, and is no member."""
        flags = ["--seed-nodes", ",".join(node.address for node in seeds)] if seeds else []
        node = Node(name, self.folder, (free_port(), free_port()), self.flags + flags)
        self.created.append(node)
        return node

    def join(self, program: Program, wait_for_data: Callable[[Node], None]) -> None:
        node = self.create(f"node{len(self.members) + 1}", self.members)
        node.start(program)
        wait_for_data(node)
        self.members.append(node)
        self.wait_for_members()

    def replace(self, node: Node, program: Program, how: signal.Signals = signal.SIGTERM) -> None:
        node.stop(how)
        # Clients go on, so the node has writes to fetch when it returns.
        time.sleep(1)
        node.start(program)
        self.wait_for_members()

    def wait_for_members(self) -> None:
        names = {node.name for node in self.members if node.is_open}
        wait_until("all members see each other", lambda: all(node.alive() >= names for node in self.members if node.is_open))

    def check_logs(self) -> None:
        for node in self.members:
            for line in node.log.read_text(errors="replace").splitlines():
                require(" ERROR " not in line and "panicked" not in line, f"{node.name} has logged: {line}")
