#!/usr/bin/env python3
"""Durable SETs on a disk whose syncs are slow, beside Redis with `appendfsync always`.

Needs Linux, `cc`, `redis-server` and `redis-benchmark`. A preloaded library makes each sync of a server sleep first.
"""

import argparse
import os
import subprocess
import tempfile
from contextlib import ExitStack
from pathlib import Path
from statistics import median

from workloads import Server, started

ROUNDS = 3
SYNCS_PER_ROUND = 200
LIBRARY = """
#include <sys/syscall.h>
#include <unistd.h>
int fsync(int file) { usleep(MICROS); return syscall(SYS_fsync, file); }
int fdatasync(int file) { usleep(MICROS); return syscall(SYS_fdatasync, file); }
"""


def measure(server: Server, connections: int) -> tuple[float, float]:
    """The SETs per second, and the 99th percentile in ms."""
    options = f"--csv -t set -d 200 -r 100000 -p {server.redis} -c {connections} -n {connections * SYNCS_PER_ROUND}".split()
    report = subprocess.run(["redis-benchmark", *options], capture_output=True, text=True, check=True)
    figures = report.stdout.splitlines()[-1].replace('"', "").split(",")
    return float(figures[1]), float(figures[-2])


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("programs", nargs="+", help="builds of reknit")
    parser.add_argument("--millis", type=int, default=7, help="the time that each sync takes longer")
    given = parser.parse_args()
    programs = ["redis-server", *given.programs]
    with tempfile.TemporaryDirectory() as folder, ExitStack() as running:
        library = str(Path(folder) / "slow.so")
        command = ["cc", "-shared", "-fPIC", f"-DMICROS={given.millis * 1000}", "-o", library, "-xc", "-"]
        subprocess.run(command, input=LIBRARY, text=True, check=True)
        os.environ["LD_PRELOAD"] = library
        servers = [running.enter_context(started(program)) for program in programs]
        print("| connections | server | per second | p99, ms | rate ÷ Redis |\n" + "|---" * 5 + "|")
        for connections in (1, 16, 64):
            rounds = [[measure(server, connections) for server in servers] for _ in range(ROUNDS)]
            medians = [[median(column) for column in zip(*own, strict=True)] for own in zip(*rounds, strict=True)]
            for program, (rate, slow) in zip(programs, medians, strict=True):
                print(f"| {connections} | {program} | {rate:,.0f} | {slow:.1f} | {rate / medians[0][0]:.2f} |", flush=True)


if __name__ == "__main__":
    main()
