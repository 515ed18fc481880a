"""Real processes of `reknit serve`, their verdicts, and the list of cases."""

import http.client
import json
import re
import shutil
import signal
import ssl
from collections.abc import Callable
from contextlib import ExitStack, closing
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import nodes
from host import run, with_clock
from nodes import Failure, Process, free_port

# Maximum time in seconds for anything that must happen.
PATIENCE = 120
NETWORK_ERRORS = (OSError, http.client.HTTPException)
# The key that each case writes before its problem. Its value is its name.
KEPT = "kept"
# The lower of the two cluster levels at which the program works.
FORMER_LEVEL = "10"


def wait_until(what: str, ask: Callable[[], nodes.T], seconds: float = PATIENCE) -> nodes.T:
    return nodes.wait_until(what, ask, seconds, 0.3, NETWORK_ERRORS)


class Node:
    """A node with a file system of its own. An empty setting is left out."""

    def __init__(self, name: str, folder: Path, program: Path) -> None:
        self.name = name
        self.folder = folder
        self.program = program
        self.disk = folder / name
        self.data = self.disk / "data"
        self.clock = folder / f"{name}.clock"
        self.settings = {"node_id": name, "bind_address": "127.0.0.1", "port": str(free_port()), "data_dir": str(self.data)}
        self.process: Process | None = None

    @property
    def address(self) -> str:
        return f"{self.settings['bind_address']}:{self.settings['port']}"

    def start(self, **changes: str) -> None:
        """Starts or restarts the node with changed settings."""
        self.stop()
        self.settings |= changes
        flags = [f"--{key.replace('_', '-')}={value}" for key, value in self.settings.items() if value]
        wrapper = with_clock(self.clock) if self.clock.exists() else []
        self.process = Process(*wrapper, self.program, "serve", *flags, cwd=self.folder, output=self.folder / f"{self.name}.log")
        self.process.wait_until_ready(self.name, lambda: self.ask("GET", "/health"), PATIENCE, 0.1, NETWORK_ERRORS)

    def stop(self) -> None:
        if self.process:
            self.process.stop(signal.SIGTERM, PATIENCE)

    def kill(self) -> None:
        if self.process:
            self.process.stop()

    def reload(self) -> None:
        assert self.process
        self.process.send_signal(signal.SIGHUP)

    def empty_data_dir(self) -> None:
        self.kill()
        shutil.rmtree(self.data)

    def ask(self, method: str, path: str, body: str | None = None) -> str:
        """The body of a successful response. The certificate is not verified, because cases give nodes unfit ones."""
        connection = http.client.HTTPConnection(self.address, timeout=30)
        if self.settings.get("tls_certificate"):
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
            context.check_hostname = False
            context.verify_mode = ssl.CERT_NONE
            connection = http.client.HTTPSConnection(self.address, timeout=30, context=context)
        headers = {"Content-Type": "text/plain"}
        if self.settings.get("tokens_file"):
            headers["Authorization"] = f"Bearer {(self.folder / 'token').read_text()}"
        with closing(connection):
            connection.request(method, path, body, headers)
            response = connection.getresponse()
            text = response.read().decode()
        if response.status >= 300:
            raise http.client.HTTPException(f"{self.name} answers {response.status} to {method} {path}: {text}")
        return text

    def put(self, key: str, value: str) -> None:
        wait_until(f"{self.name} takes {key}", lambda: self.ask("PUT", f"/kv/{key}", value) is not None)

    def verdict(self) -> Any:
        return json.loads(self.ask("GET", "/status"))["verdict"]

    def labels(self) -> list[tuple[str, str]]:
        """Each `kind` of problem and `cause` of refusals in the metrics, with its value."""
        series = r'^reknit_(?:problems\{kind|peer_refused\{cause)="([^"]+)".* (\d+)$'
        return re.findall(series, self.ask("GET", "/metrics"), re.MULTILINE)

    def command(self, line: str) -> str:
        """Runs a command line, such as `reknit members remove c`, at this node."""
        target = ["--node", f"http://{self.address}"]
        if self.settings.get("tls_certificate"):
            target = ["--node", f"https://{self.address}", "--ca", self.settings["tls_authority"]]
        return run(self.program, *target, *line.split()[1:], cwd=self.folder)


@dataclass(frozen=True)
class Case:
    """`play` provokes a problem, calls `Cluster.expect`, and follows the alternative `way` of the remedy."""

    name: str
    play: Callable[["Cluster"], None]
    way: str
    # The `kind` or `cause` in the metrics. Some problems have none.
    label: str


CASES: list[Case] = []


def case(label: str = "", ways: str = "") -> Callable[[Callable[["Cluster"], None]], None]:
    """Adds a case for each word of `ways`."""

    def add(play: Callable[["Cluster"], None]) -> None:
        for way in ways.split() or [""]:
            CASES.append(Case(f"{play.__name__.replace('_', '-')}/{way}".rstrip("/"), play, way, label))

    return add


class RemedyLeftOut(Exception):
    """Ends a control as soon as the verdict has printed its problem."""


class Cluster(ExitStack):
    """The nodes of one case. Leaving the `with` block ends their processes and discards their disks."""

    def __init__(self, folder: Path, program: Path, old: Path | None, played: Case, is_control: bool = False) -> None:
        super().__init__()
        folder.mkdir(parents=True)
        self.folder = folder
        self.program = program
        self.old = old
        self.label = played.label
        self.way = played.way
        self.is_control = is_control
        self.has_seen_problem = False
        # The nodes that must end healthy, by their first names.
        self.members: dict[str, Node] = {}

    def create(self, name: str, **settings: str) -> Node:
        """A member that does not run yet. The first one is the seed node of the others."""
        node = Node(name, self.folder, self.program)
        node.disk.mkdir()
        run("mount", "-t", "tmpfs", "-o", "size=1g", "tmpfs", node.disk)
        self.callback(run, "umount", node.disk)
        self.callback(node.kill)
        if self.members:
            node.settings["seed_nodes"] = next(iter(self.members.values())).address
        node.settings |= settings
        self.members[name] = node
        return node

    def found(self, names: str, **settings: str) -> list[Node]:
        """Starts a healthy cluster with a node for each letter, and the key `KEPT`."""
        for name in names:
            self.create(name, **settings)
        return self.start_all()

    def start_all(self) -> list[Node]:
        members = list(self.members.values())
        for node in members:
            node.start()
        members[0].put(KEPT, KEPT)
        self.wait_for_health()
        return members

    def expect(self, node: Node, pattern: str) -> re.Match[str]:
        """Waits until the verdict of a node has a problem with this pattern, and its metrics have the label of the case."""

        def find() -> re.Match[str] | None:
            return re.search(pattern, "\n".join(node.verdict()["problems"]))

        found = wait_until(f"{node.name} prints: {pattern}", find)
        assert found
        if self.label and not self.has_seen_problem:
            wait_until(f"{node.name} exports {self.label}", lambda: (self.label, "1") in node.labels())
        self.has_seen_problem = True
        if self.is_control:
            raise RemedyLeftOut
        return found

    def remove(self, name: str, at: Node) -> None:
        """Removes a member that is down with the command that the verdict prints."""
        at.command(self.expect(at, rf"run `(reknit members remove {name})` if it will not return")[1])
        del self.members[name]

    def wait_for_health(self, seconds: float = PATIENCE) -> None:
        count = len(self.members)
        wanted = "healthy: a single node" if count == 1 else f"healthy: {count} of {count} members, in sync"
        members = self.members.values()
        wait_until(f"all say `{wanted}`", lambda: all(node.verdict()["text"] == wanted for node in members), seconds)
        wait_until(f"all have the key {KEPT}", lambda: all(node.ask("GET", f"/kv/{KEPT}") == KEPT for node in members), seconds)

    def verdicts(self) -> str:
        lines = []
        for name, node in self.members.items():
            try:
                verdict = node.verdict()
                lines += [f"  {name}: {verdict['text']}", *(f"    - {problem}" for problem in verdict["problems"])]
            except NETWORK_ERRORS as error:
                lines.append(f"  {name}: {error}")
        return "\n".join(lines)


def require(is_true: object, problem: str) -> None:
    if not is_true:
        raise Failure(problem)
