#!/usr/bin/env python3
"""Runs the commands of docs/tutorial.md and docs/operations.md on one cluster, and compares their output.

Usage: .ci/tutorial_test.py REKNIT
Each host is a folder, a shell and a loopback address. Shell functions stand in for systemctl, scp and the groups.
"""

import os
import re
import signal
import subprocess
import sys
import tempfile
import time
from pathlib import Path

from nodes import free_port

PAGES = [Path(__file__).resolve().parent.parent / "docs" / name for name in ["tutorial.md", "operations.md"]]
FOLDERS = {"a": "127.0.0.1", "b": "127.0.0.2", "c": "127.0.0.3", "you": "you"}
STAND_INS = """
groupadd() { :; }
chgrp() { ls "${@:2}" >/dev/null; }
scp() { local to=${!#}; to=${to#root@}; cp "${@:1:$#-1}" "../${to/://}"; }
systemctl() {
    case $1 in
    enable | start) reknit serve etc/reknit/node.yaml --data-dir data >>log 2>&1 & ;;
    kill) kill -KILL $! ;;
    stop) wait ;;
    esac
}
"""
END = "-- exit code "
# A reader repeats these commands until the nodes have met.
REPEATABLE = re.compile(r" (status|get|ls|sync)\b| members$|^curl ")


def steps(text):
    """The hosts, the command and the expected output of each prompt."""
    for block in re.findall(r"(?s)```console\n(.*?)```", text):
        for hosts, command, output in re.findall(r"(?m)^([\w,]+)\$ (.*\n(?:> .*\n)*)((?:(?![\w,]+\$ ).*\n)*)", block):
            yield hosts.split(","), command.replace("\n> ", "\n"), output.strip()


def run(shell, command):
    print(f"{{ {command}}} </dev/null; printf '\\n{END}%s\\n' $?", file=shell.stdin, flush=True)
    output = ""
    for line in shell.stdout:
        if line.startswith(END):
            return int(line.removeprefix(END)), output.strip()
        output += line
    return -1, output


def check(shell, command, expected):
    # The widths of columns depend on addresses and ports.
    pattern = ".*".join(map(re.escape, re.sub(" +", " ", expected or "…").split("…")))
    deadline = time.monotonic() + 60
    while True:
        code, output = run(shell, command)
        if code == 0 and re.fullmatch(pattern, re.sub(" +", " ", output), re.DOTALL):
            return
        if not REPEATABLE.search(command) or time.monotonic() > deadline:
            sys.exit(f"FAILED with code {code}: {command}{output}\nexpected: {expected}\nagain: {' '.join(sys.argv)}")
        time.sleep(0.3)


def main():
    port = str(free_port())
    text = "".join(page.read_text() for page in PAGES)
    text = text.replace("10.0.0.", "127.0.0.").replace("8080", port).replace("/etc/", "etc/")
    environment = {"PATH": f"{Path(sys.argv[1]).resolve().parent}:{os.environ['PATH']}"}
    pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "stderr": subprocess.STDOUT, "text": True}
    shells, all_steps = {}, list(steps(text))
    assert len(all_steps) == len(re.findall(r"(?m)^[\w,]+\$ ", text)) > 20
    with tempfile.TemporaryDirectory() as work:
        try:
            for host, name in FOLDERS.items():
                Path(work, name, "etc/reknit").mkdir(parents=True)
                shells[host] = subprocess.Popen("bash", cwd=Path(work, name), env=environment, start_new_session=True, **pipes)
                check(shells[host], STAND_INS, "")
            for hosts, command, expected in all_steps:
                for host in hosts:
                    check(shells[host], command, expected)
        finally:
            for shell in shells.values():
                os.killpg(shell.pid, signal.SIGKILL)
    print(f"the {len(all_steps)} commands of the tutorial and of operations work")


if __name__ == "__main__":
    main()
