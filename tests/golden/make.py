#!/usr/bin/env python3
"""Records golden data with the program of a release. Needs the program `zstd`.

Usage: tests/golden/make.py FORMAT[-RELEASE] COMMAND...      for example: tests/golden/make.py 3 target/debug/reknit serve
"""

import atexit
import http.client
import json
import shutil
import socket
import subprocess
import sys
import tempfile
import time
from pathlib import Path
from typing import Any

from nodes import Process, free_port, wait_until

STRATEGIES = ["prefer-network", "prefer-local", "local-over-network", "network-over-local", "fail"]
POLICIES = ["siblings/=siblings"] + [f"{name}/=history:{name}" for name in STRATEGIES]
# In format 1, siblings and transactions begin with these bytes. A client's value may do so, too.
LOOK_ALIKES = [b"\xe2\x00\x00sibling", b"\xe1" + bytes(10) + b"transaction"]


class Node:
    """A running node, and the keys that were written to it."""

    def __init__(self, command: list[str], data: Path, name: str, flags: list[str]) -> None:
        self.port, self.redis_port = free_port(), free_port()
        self.data, self.flags = data, ["--node-id", name, *flags]
        self.command = [*command, "--port", str(self.port), "--data-dir", str(data), *self.flags]
        self.keys: set[str] = set()
        self.collections: set[str] = set()
        self.start()

    def start(self) -> None:
        self.process = Process(*self.command)
        atexit.register(self.process.stop)
        self.process.wait_until_ready("the node", lambda: self.ask("GET", "/readyz")[0] == 200)

    def kill(self) -> None:
        self.process.stop()

    def ask(self, method: str, path: str, body: bytes = b"", context: str = "") -> tuple[int, bytes, dict[str, str]]:
        connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=30)
        headers = {"Content-Type": "text/plain", "Accept": "application/json"}
        headers |= {"X-Reknit-Context": context} if context else {}
        connection.request(method, path, body, headers)
        answer = connection.getresponse()
        return answer.status, answer.read(), {name.lower(): value for name, value in answer.getheaders()}

    def write(self, target: str, value: bytes | None, context: str = "") -> None:
        """Writes a value, or deletes the key."""
        status, body, _ = self.ask("DELETE" if value is None else "PUT", "/kv/" + target, value or b"", context)
        if status >= 300:
            raise RuntimeError(f"cannot write {target}: {body!r}")
        self.keys.add(target.split("?")[0])

    def change(self, target: str, kind: str, **change: object) -> None:
        status, body, _ = self.ask("POST", "/collections/" + target, json.dumps({"type": kind, **change}).encode())
        if status >= 300:
            raise RuntimeError(f"cannot change {target}: {body!r}")
        self.collections.add(target.split("?")[0])

    def elements(self, key: str) -> list[Any]:
        page = json.loads(self.ask("GET", "/collections/" + key)[1])
        return [page.get(field) for field in ("type", "count", "elements")]

    def context(self, key: str) -> str:
        return self.ask("GET", "/kv/" + key)[2]["x-reknit-context"]

    def shown(self, key: str) -> dict[str, Any]:
        """The parts of a read that no release may change."""
        status, body, headers = self.ask("GET", "/kv/" + key)
        shown: dict[str, Any] = {"status": status}
        if status == 200:
            shown |= {"bytes": list(body), "type": headers["content-type"], "etag": headers.get("etag")}
        elif status == 409:
            shown["siblings"] = sorted(one["uuid"] for one in json.loads(body).get("siblings", []))
        if key.split("/")[0] in STRATEGIES:
            versions = json.loads(self.ask("GET", f"/kv/{key}?versions")[1])["versions"]
            shown["transactions"] = [[one[field] for field in ("uuid", "kind", "size", "fate")] for one in versions]
        return shown


def fill(node: Node, run: int, has_counters: bool) -> None:
    """Writes keys of every policy. The second run continues the histories of the first."""
    for key in (f"plain/{run}", "plain/overwritten", f"plain/%FF%20bytes/{run}"):
        node.write(key, b"run %d" % run)
    # Only an import can give a deadline that outlasts this data, or make a vote result on one node.
    rare = {"millis": 1, "counter": 0, "origin": "0000000100000001", "seq": run, "author_joined": 1, "text": "rare"}
    rare |= {"expires_at": 1 << 44, "content_type": "text/x-rare"}
    rare |= {"votes": 2, "ruling": 2, "vote_winner": ["a1", run], "confirms": ["a1", run]}
    node.ask("POST", "/import", json.dumps({"key": f"plain/rare/{run}", "versions": [rare]}).encode())
    node.keys.add(f"plain/rare/{run}")
    node.write(f"plain/empty/{run}", b"")
    node.write(f"plain/look-alike/{run}", LOOK_ALIKES[run - 1])
    node.write(f"plain/expired/{run}?ttl=1ms", b"gone")
    node.write("siblings/concurrent", b"run %d" % run)
    node.write(f"siblings/look-alike/{run}", LOOK_ALIKES[run - 1])
    node.write(f"siblings/resolved/{run}", b"first")
    node.write(f"siblings/resolved/{run}", b"second", node.context(f"siblings/resolved/{run}"))
    for prefix in ["plain", "siblings", *STRATEGIES]:
        node.write(f"{prefix}/deleted/{run}", b"gone")
        node.write(f"{prefix}/deleted/{run}", None)
    for strategy in STRATEGIES:
        if run == 1:
            node.write(f"{strategy}/patched", b"." * 70)
        node.write(f"{strategy}/patched?offset={run}", b"%d" % run)
        node.write(f"{strategy}/rewritten", b"%d" % run * 70)
        node.write(f"{strategy}/rewritten?offset=3", b"patch")
    if has_counters:
        node.write(f"counter/{run}", b"%d" % run)


def fill_cells(node: Node, run: int) -> None:
    """Increments and changed deadlines, which format 4 adds."""
    node.write(f"cell/renewed/{run}?ttl=1h", b"value")
    for path in ("cell/sum?add=7", "cell/fraction?add=0.25", f"counter/{run}?add=-3", f"cell/renewed/{run}?ttl=never"):
        status, text = node.ask("POST", "/kv/" + path)[:2]
        assert status in (200, 204), text
        node.keys.add(path.split("?")[0])


def fill_runs(node: Node, run: int) -> None:
    """Pieces and a sorted run, which format 7 adds. They appear with a flush."""
    node.write(f"large/{run}", b"%d" % run * 9000)
    for number in range(0, 120, run * run):
        node.write(f"wide/{number:03}", b"w" * 3000 if run == 1 else b"scattered")
    time.sleep(45)


def fill_collections(node: Node, run: int) -> None:
    """The five types, which format 8 adds. The second run continues those of the first."""
    names: list[object] = [f"name {run}", "long" * 100 + str(run), {"base64": "/wAB"}, "removed"]
    node.change("hash?ttl=1h", "hash", put=[{"name": name, "value": str(run)} for name in names])
    node.change("hash?ttl=never", "hash", add=[{"name": "sum", "by": run}], remove=["removed"])
    node.change("set", "set", put=[{"name": name} for name in names])
    scores = [run / 10, -run, "inf", 0]
    node.change("zset", "zset", put=[{"name": name, "score": score} for name, score in zip(names, scores)])
    node.change("list", "list", put=[{"value": value} for value in [*names, "large" * 2000]])
    node.change("stream", "stream", put=[{"id": f"{run}-1", "fields": [names[:2], names[2:]]}], last_id=f"{run}-9")
    for key in ("expired", "refilled"):
        node.change(f"{key}?ttl=50ms", "set", put=[{"name": "gone"}])
    time.sleep(0.1)
    node.change("refilled", "set", put=[{"name": f"after {run}"}])


def fill_jobs(node: Node, run: int) -> None:
    """Items that name the rest of their job in other partitions, which format 9 adds."""
    jobs = [f"job/{run}/{number}" for number in range(4)]
    commands = [line for job in jobs for line in ("MULTI", f"SET {job} work", f"RPUSH jobs {job}", "EXEC")]
    with socket.create_connection(("127.0.0.1", node.redis_port)) as connection:
        connection.sendall("".join(f"{line}\r\n" for line in [*commands, "QUIT"]).encode())
        replies = connection.makefile("rb").read()
    if b"\n-" in replies:
        raise RuntimeError(f"cannot add jobs: {replies!r}")
    node.keys.update(jobs)
    node.collections.add("jobs")


def fill_cache(node: Node, run: int) -> None:
    """The markers of an evicted string and of an evicted element, which format 10 adds."""
    node.write(f"cache/string/{run}?ttl=1h", b"large" * 14000)
    node.change(f"cache/hash/{run}?ttl=1h", "hash", put=[{"name": "gone", "value": "large" * 14000}])
    time.sleep(4)
    node.change(f"cache/hash/{run}", "hash", put=[{"name": "after", "value": "small"}])


def fill_shelf(node: Node, run: int) -> None:
    """Majority edits, and a record with a shelf, which format 11 adds."""
    for number in range(12):
        node.write("prefer-network/saved" + "?ack=majority" * (number % 5 == 0), b"save %d of run %d" % (number, run))
    node.write("prefer-network/saved?offset=0&ack=majority", b"S")


def compress(source: Path, target: Path) -> None:
    target.parent.mkdir(parents=True, exist_ok=True)
    subprocess.run(["zstd", "-q", "-19", source, "-o", f"{target}.zst"], check=True)


def save(node: Node, folder: Path, with_copies: bool) -> None:
    """Stores what a node shows, and then its files as a power failure leaves them."""
    time.sleep(0.1)
    expected = {
        "flags": node.flags,
        "keys": {key: node.shown(key) for key in sorted(node.keys)},
        "collections": {key: node.elements(key) for key in sorted(node.collections)},
        "cursor": json.loads(node.ask("GET", "/changes?since=now")[1])["next"],
        "context": node.context("siblings/concurrent"),
    }
    copies = {"expected.json": json.dumps(expected).encode()}
    if with_copies:
        copies |= {name: node.ask("GET", "/" + name)[1] for name in ("backup", "export")}
    node.kill()
    for name, content in copies.items():
        (node.data.parent / name).write_bytes(content)
        compress(node.data.parent / name, folder / name)
    for file in node.data.iterdir():
        if file.name != "reknit.lock":
            compress(file, folder / "data" / file.name)


def alone(command: list[str], work: Path, folder: Path, flags: list[str], number: int) -> None:
    node = Node(command, work / folder.name, "a", flags)
    node.command += ["--redis-port", str(node.redis_port)] * (number >= 9)
    node.command += ["--cache-limits", "cache/=64KiB"] * (number >= 10)
    for run in (1, 2):
        node.kill()
        node.start()
        fill(node, run, has_counters="counter/" in flags[1])
        if number >= 4:
            fill_cells(node, run)
        if number >= 7:
            fill_runs(node, run)
        if number >= 8:
            fill_collections(node, run)
        if number >= 9:
            fill_jobs(node, run)
        if number >= 10:
            fill_cache(node, run)
        if number >= 11:
            fill_shelf(node, run)
    save(node, folder, with_copies=True)


def pair(command: list[str], work: Path, folder: Path, flags: list[str]) -> None:
    """Two members, each with writes that the other lacks. `merged` is what the release makes of them."""
    a = Node(command, work / "a", "a", flags)
    b = Node(command, work / "b", "b", [*flags, "--seed-nodes", f"127.0.0.1:{a.port}"])
    b.keys, b.flags = a.keys, b.flags[:-2]
    fill(a, 1, has_counters=False)

    def agree() -> bool:
        return all(a.shown(key) == b.shown(key) for key in a.keys)

    wait_until("both nodes agree", agree)
    b.kill()
    for node, number in ((a, 1), (b, 2)):
        if node is b:
            b.start()
        node.write("siblings/concurrent", b"side %d" % number)
        node.write("plain/1" if node is a else "plain/overwritten", None)
        for strategy in STRATEGIES:
            node.write(f"{strategy}/patched?offset={10 * number}", b"side %d" % number)
        save(node, folder / node.data.name, with_copies=False)
    a.start()
    b.start()
    wait_until("both nodes agree", agree)
    (work / "merged.json").write_text(json.dumps({key: a.shown(key) for key in sorted(a.keys)}))
    compress(work / "merged.json", folder / "merged.json")
    a.kill()
    b.kill()


def main() -> None:
    if len(sys.argv) < 3:
        sys.exit(__doc__)
    number, command = int(sys.argv[1].split("-")[0]), sys.argv[2:]
    folder = Path(__file__).parent / f"format-{sys.argv[1]}"
    shutil.rmtree(folder, ignore_errors=True)
    flags = ["--policies", ",".join(POLICIES + ["counter/=counter"] * (number > 1))]
    with tempfile.TemporaryDirectory() as work:
        alone(command, Path(work), folder / "alone", flags, number)
        if number == 1:
            pair(command, Path(work), folder / "pair", flags)
        else:
            alone(command, Path(work), folder / "partitioned", [*flags, "--placement", "=4x1"], number)


if __name__ == "__main__":
    main()
