#!/usr/bin/env python3
"""Runs the example `replicas` in the simulator, and as three processes under `kill -9`. Usage: .ci/replicas.py PROGRAM."""

import os
import subprocess
import sys
import tempfile
import time
from pathlib import Path

PROGRAM = str(Path(sys.argv[1]).resolve())
NAMES = ["primary", "a", "b"]
KILLS, ENTRIES_PER_KILL = 9, 20


def check(holds: bool, problem: str) -> None:
    if not holds:
        sys.exit(f"{problem}\nrepeat with: .ci/replicas.py {sys.argv[1]}")


def output(*words: str, **variables: str) -> str:
    return subprocess.run([PROGRAM, *words], env=os.environ | variables, capture_output=True, text=True, check=False).stdout


def start(*words: str) -> tuple[subprocess.Popen[str], str]:
    """A process, and the first line that it prints."""
    process = subprocess.Popen([PROGRAM, *words], stdout=subprocess.PIPE, text=True)
    assert process.stdout
    return process, process.stdout.readline().strip()


def simulate() -> None:
    report = output("seeds=0..30")
    check("PASSED" in report, report)
    report = output(BUG="1")
    check("drop 1st Entries primary -> b" in report and "fails with 50 of 50" in report, report)


def kill_under_load(nodes: dict[str, subprocess.Popen[str]]) -> None:
    addresses: dict[str, str] = {}
    for name in NAMES:
        nodes[name], addresses[name] = start("serve", name, "127.0.0.1:0", name, *list(addresses.values())[:1])
    for kill in range(KILLS):
        name, entries = NAMES[kill % len(NAMES)], range(kill * ENTRIES_PER_KILL, (kill + 1) * ENTRIES_PER_KILL)
        client, _ = start("append", addresses["primary"], *map(str, entries))
        nodes[name].kill()
        nodes[name].wait()
        nodes[name], _ = start("serve", name, addresses[name], name)
        check(client.wait() == 0, f"the client gave up after {name} was killed")
    expected, deadline = f"Log({list(range(KILLS * ENTRIES_PER_KILL))})\n", time.monotonic() + 120
    for name, address in addresses.items():
        while (log := output("read", address)) != expected:
            check(time.monotonic() < deadline, f"{name} has {log}")
            time.sleep(0.2)


with tempfile.TemporaryDirectory() as folder:
    os.chdir(folder)
    simulate()
    running: dict[str, subprocess.Popen[str]] = {}
    try:
        kill_under_load(running)
    finally:
        for node in running.values():
            node.kill()
            node.wait()
print(f"after {KILLS} kills, each node has all {KILLS * ENTRIES_PER_KILL} entries once and in order")
