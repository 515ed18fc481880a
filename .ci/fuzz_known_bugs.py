#!/usr/bin/env python3
"""Proves that the fuzzing of .ci/run finds the known bugs in fuzz/bugs/.

Each bug is a patch. It is applied to a copy of the source in target/known-bugs, where .ci/fuzz.py then runs as in .ci/run,
once for each engine and seed. The saved input must fail again with the bug, and pass without it.
"""

import argparse
import re
import shutil
import subprocess
import sys
import time
from pathlib import Path

from fuzz import ROOT

COPY = ROOT / "target/known-bugs"
# The inputs that have found a bug, by target.
SAVED = COPY / "target/saved"
BUGS = {path.stem: path for path in sorted((ROOT / "fuzz/bugs").glob("*.patch"))}


def copy_source() -> None:
    """Makes the copy equal to the source. Equal files keep their times, so that a second build is short."""
    listed = subprocess.check_output(["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard"], cwd=ROOT)
    # Cargo also reads the .cargo of the outer folder, and a copy would repeat its flags.
    names = {Path(name) for name in listed.decode().split("\0") if (ROOT / name).is_file() and not name.startswith(".cargo")}
    for entry in COPY.glob("*"):
        for path in [] if entry.name == "target" else [entry, *entry.rglob("*")]:
            if path.is_file() and path.relative_to(COPY) not in names:
                path.unlink()
    for name in names:
        if not (COPY / name).is_file() or (COPY / name).read_bytes() != (ROOT / name).read_bytes():
            (COPY / name).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(ROOT / name, COPY / name)


def fuzz(*arguments: str) -> subprocess.CompletedProcess[str]:
    command = [sys.executable, str(COPY / ".ci/fuzz.py"), *arguments]
    result = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
    if result.returncode not in (0, 1):
        sys.exit(f"{result.stdout}\nFAILED: {' '.join(command)}")
    return result


def hunt(engine: str, seed: int) -> tuple[bool, str]:
    """Whether the bug in the copy was found, and how."""
    # A fresh clone has no inputs from earlier runs.
    shutil.rmtree(COPY / "fuzz/found", ignore_errors=True)
    result = fuzz("--engine", engine, "--seed", str(seed))
    found = re.search(r"fails on (.+)\nagain: \.ci/fuzz\.py (\w+) --input (.+)", result.stdout)
    if result.returncode == 0 or not found:
        return False, "NOT FOUND"
    what, target, saved = found.groups()
    if fuzz(target, "--input", saved).returncode == 0:
        return False, f"THE SAVED INPUT PASSES: {saved}"
    (SAVED / target).mkdir(parents=True, exist_ok=True)
    shutil.copy(saved, SAVED / target)
    return True, f"{target}: {what.replace(f'{COPY}/', '')}"


def main() -> bool:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--bug", choices=BUGS, action="append", help="by default all")
    parser.add_argument("--engine", choices=["libfuzzer", "replay"], action="append", help="by default both")
    parser.add_argument("--seed", type=int, action="append", help="by default 1 to 5")
    arguments = parser.parse_args()
    engines = arguments.engine or ["replay", "libfuzzer"]
    missed = []
    shutil.rmtree(SAVED, ignore_errors=True)
    print(f"{'BUG':<28}{'ENGINE':<11}{'SEED':>5}{'WITH BUILDS':>13}  FOUND BY", flush=True)
    for bug in arguments.bug or BUGS:
        copy_source()
        subprocess.run(["git", "apply", f"--directory={COPY.relative_to(ROOT)}", BUGS[bug]], cwd=ROOT, check=True)
        for engine in engines:
            for seed in arguments.seed or range(1, 6):
                began = time.monotonic()
                is_found, how = hunt(engine, seed)
                print(f"{bug:<28}{engine:<11}{seed:>5}{time.monotonic() - began:>11.0f} s  {how}", flush=True)
                if not is_found:
                    missed.append(f"again: .ci/fuzz_known_bugs.py --bug {bug} --engine {engine} --seed {seed}")
    copy_source()
    for saved in sorted(SAVED.glob("*/*")):
        if fuzz(saved.parent.name, "--input", str(saved)).returncode != 0:
            missed.append(f"fails without a bug, too: .ci/fuzz.py {saved.parent.name} --input {saved}")
    print("\n".join(["FAILED", *missed]) if missed else "each bug was found with each seed, and the inputs pass without the bugs")
    return not missed


if __name__ == "__main__":
    sys.exit(0 if main() else 1)
