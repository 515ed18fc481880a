"""The host of the cases: namespaces of their own, so that they need no root and reach no other network."""

import os
import subprocess
import sys
from pathlib import Path

from nodes import Failure

# An address of the loopback interface that a node takes for another host.
FOREIGN_ADDRESS = "192.0.2.1"
HOSTS = Path("/etc/hosts")
ISOLATED = "REMEDIES_ARE_ISOLATED"


def run(*command: str | Path, cwd: Path | None = None) -> str:
    """Returns the output of a command that must succeed."""
    result = subprocess.run(command, cwd=cwd, capture_output=True, text=True, check=False)
    if result.returncode != 0:
        raise Failure(f"`{' '.join(map(str, command))}` ends with code {result.returncode}: {result.stderr.strip()}")
    return result.stdout


def enter_namespaces() -> None:
    """Starts the script again with its own network and mounts. No node outlives it, however it ends."""
    if ISOLATED not in os.environ:
        command = ["unshare", "--map-root-user", "--mount", "--net", "--pid", "--kill-child", sys.executable, *sys.argv]
        os.execvpe(command[0], command, os.environ | {ISOLATED: "1"})


def set_up(folder: Path) -> None:
    """Starts the loopback interface, and makes a private copy of `HOSTS` the only source of names."""
    run("ip", "link", "set", "lo", "up")
    run("ip", "address", "add", f"{FOREIGN_ADDRESS}/32", "dev", "lo")
    for path, text in {HOSTS: "127.0.0.1 localhost\n", Path("/etc/nsswitch.conf"): "hosts: files\n"}.items():
        (folder / path.name).write_text(text)
        run("mount", "--bind", folder / path.name, path)


def with_clock(file: Path) -> list[str]:
    """The beginning of a command whose clock is wrong by the offset in `file`, such as `+3600`."""
    library = next(Path("/usr/lib").glob("*/faketime/libfaketimeMT.so.1"), None)
    if not library:
        raise Failure("libfaketime is missing; run .ci/tools nightly")
    options = ["FAKETIME_CACHE_DURATION=1", "FAKETIME_DONT_FAKE_MONOTONIC=1", "FAKETIME_DISABLE_SHM=1"]
    return ["env", f"LD_PRELOAD={library}", f"FAKETIME_TIMESTAMP_FILE={file}", *options]
