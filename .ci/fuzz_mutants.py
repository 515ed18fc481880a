#!/usr/bin/env python3
"""Prints the processor time until the fuzz target `cluster` finds a mutant, beside that of random seeds.

The fuzzer begins with the committed corpus, as in .ci/run. Seeds begin at 0. Each search has one core.
"""

import argparse
import itertools
import os
import resource
import subprocess
import tempfile
from pathlib import Path

from fuzz import FUZZ, ROOT, give_up, limits

# Three of streams and pushes, three of sync sessions and repairs, and four of garbage collection and resync.
MUTANTS = [
    *["stream-skips", "cover-early", "damaged-vouches"],
    *["stale-summary", "session-silent", "repair-overwrites"],
    *["grace-only", "no-resync", "no-orphans", "no-evidence"],
]
# The copy of the source with all mutants.
COPY = ROOT / "target" / "mutants"


def build() -> tuple[Path, Path]:
    """Returns the fuzzer and the simulator with all mutants."""
    simulator = ["cargo", "run", "--quiet", "--profile", "checked", "-p", "reknit-sim", "--", f"mutant={MUTANTS[0]}", "until=1ms", "quiet"]
    # The copy has lost the permissions of its files.
    script = "import fuzz; (fuzz.FUZZ / 'instrument.sh').chmod(0o755); fuzz.build_libfuzzer(['cluster'])"
    fuzzer = ["python3", "-c", script]
    for command, folder in ((simulator, ROOT), (fuzzer, COPY / ".ci")):
        if subprocess.run(command, cwd=folder, stdout=subprocess.DEVNULL, check=False).returncode != 0:
            give_up(f"this command failed in {folder}: {' '.join(command)}")
    return COPY / "target" / "checked" / "cluster", COPY / "target" / "release" / "sim"


def processor_seconds() -> float:
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


def by_fuzzer(program: Path, mutant: str, seconds: int) -> str:
    began = processor_seconds()
    with tempfile.TemporaryDirectory() as found:
        options = ["-seed=1", "-use_counters=0", f"-artifact_prefix={found}/", *limits("cluster")]
        command = ["prlimit", f"--cpu={seconds}", str(program), *options, found, str(FUZZ / "corpus" / "cluster")]
        log = subprocess.run(command, env=os.environ | {"SIM_MUTANT": mutant}, capture_output=True, check=False).stderr
    return f"{processor_seconds() - began:.1f} s" if b"as a scenario: " in log else f"over {seconds} s"


def by_seeds(program: Path, words: list[str], mutant: str, seconds: int) -> str:
    began = processor_seconds()
    for seed in itertools.takewhile(lambda _: processor_seconds() - began < seconds, itertools.count()):
        command = [str(program), *words, f"seeds={seed}..{seed + 1}", "world=fast", "no-shrink", "quiet"]
        run = subprocess.run(command, cwd=ROOT, env=os.environ | {"SIM_MUTANT": mutant}, capture_output=True, text=True, check=False)
        if run.returncode == 1:
            return f"{processor_seconds() - began:.1f} s"
        if run.returncode != 0:
            give_up(run.stderr.strip())
    return f"over {seconds} s"


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("mutants", nargs="*", metavar="ID", help="by default ten mutants of sync")
    parser.add_argument("--seconds", type=int, default=60, help="processor time for each search")
    arguments = parser.parse_args()
    fuzzer, simulator = build()
    print("| mutant | `cluster` | tiny seeds | random seeds |\n|---|---|---|---|")
    for mutant in arguments.mutants or MUTANTS:
        seeds = [by_seeds(simulator, words, mutant, arguments.seconds) for words in (["scenario=random-tiny"], [])]
        print(f"| `{mutant}` | {by_fuzzer(fuzzer, mutant, arguments.seconds)} | {' | '.join(seeds)} |", flush=True)


if __name__ == "__main__":
    main()
