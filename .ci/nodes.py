"""Free ports, waiting, and the processes of nodes, for all scripts that run `reknit serve`.

Each other folder with such a script has a link to this file, so that a plain import finds it.
"""

import os
import random
import signal
import socket
import subprocess
import time
from collections.abc import Callable, Iterator
from contextlib import ExitStack, suppress
from pathlib import Path
from typing import TypeVar

T = TypeVar("T")
Errors = tuple[type[Exception], ...]

# Outgoing connections get higher ports, so none of them takes that of a node while it starts or restarts.
# The tests of Redis use those from 11968, and the Rust tests and scripts with fixed ports those from 20000.
UNUSED_PORTS = iter(random.sample(range(10000, 11900), 1900))


class Failure(SystemExit):
    """A failed check. If nothing catches it, the script prints the problem and ends with code 1."""

    def __init__(self, problem: str) -> None:
        super().__init__(problem)
        self.code = f"FAILED: {problem}"


def free_port(candidates: Iterator[int] = UNUSED_PORTS) -> int:
    """A port on which nothing listens, and that no earlier call has returned."""
    for port in candidates:
        with suppress(OSError), socket.create_server(("127.0.0.1", port)):
            return port
    raise Failure("no port is free")


def wait_until(what: str, ask: Callable[[], T], seconds: float = 60, pause: float = 0.05, ignoring: Errors = (OSError,)) -> T:
    """Returns the first true result of `ask`. An ignored error counts as a false one."""
    end = time.monotonic() + seconds
    while True:
        with suppress(*ignoring):
            if found := ask():
                return found
        if time.monotonic() > end:
            raise Failure(f"not within {seconds} s: {what}")
        time.sleep(pause)


def last_line(log: Path) -> str:
    return log.read_text(errors="replace").strip().rpartition("\n")[2]


class Process(subprocess.Popen[bytes]):
    """A node or another program, in the network namespace of the calling thread. Leaving a `with` block kills it.

    `output` is a log to append to, or a constant of `subprocess`. Errors go there too, or with `errors=None` to those of
    the script. With `is_group`, the process has a session of its own, and `stop` also ends its children.
    """

    def __init__(
        self,
        *command: str | int | Path,
        cwd: str | Path | None = None,
        output: Path | int = subprocess.DEVNULL,
        errors: int | None = subprocess.STDOUT,
        is_group: bool = False,
    ) -> None:
        self.log, self.is_group = output if isinstance(output, Path) else None, is_group
        with ExitStack() as files:
            stdout = files.enter_context(output.open("ab")) if isinstance(output, Path) else output
            super().__init__(list(map(str, command)), cwd=cwd, stdout=stdout, stderr=errors, start_new_session=is_group)

    def __exit__(self, *_: object) -> None:
        self.stop()

    def wait_until_ready(
        self, name: str, is_ready: Callable[[], object], seconds: float = 60, pause: float = 0.05, ignoring: Errors = (OSError,)
    ) -> None:
        """Fails at once if the process ends. Kills one that does not get ready."""

        def ask() -> object:
            if self.poll() is not None:
                raise Failure(f"{name} has ended with code {self.returncode}" + (f": {last_line(self.log)}" if self.log else ""))
            return is_ready()

        try:
            wait_until(f"{name} is ready", ask, seconds, pause, ignoring)
        except BaseException:
            self.stop()
            raise

    def stop(self, how: signal.Signals = signal.SIGKILL, seconds: float | None = None) -> None:
        """Sends a signal, unless the process has ended, and waits for its end."""
        if self.poll() is None:
            (os.killpg if self.is_group else os.kill)(self.pid, how)
            self.wait(seconds)
