#!/usr/bin/env python3
"""Fuzzes targets with new inputs: by libFuzzer where nightly Rust is installed, else by the mutating replay.

Without arguments, it does the fuzzing of .ci/run. The exit code is 1 if an input fails, and 2 if nothing could be fuzzed.
"""

import argparse
import os
import re
import secrets
import shutil
import subprocess
import sys
from pathlib import Path
from typing import NoReturn

ROOT = Path(__file__).resolve().parent.parent
FUZZ = ROOT / "fuzz"
TARGETS = sorted(path.stem for path in (FUZZ / "fuzz_targets").glob("*.rs"))
# The targets of .ci/run, with their seconds. They build without the feature `server`.
CORE_SECONDS = {"sync": 45, "wire": 15, "membership": 15}
# The instrumentation that guides libFuzzer. RUSTFLAGS replaces the flags of .cargo/config.toml, so they are repeated.
COVERAGE = ["level=4", "inline-8bit-counters", "pc-table", "trace-compares"]
RUSTFLAGS = ["--cfg=madsim", "-Cpasses=sancov-module", *(f"-Cllvm-args=-sanitizer-coverage-{flag}" for flag in COVERAGE)]


def give_up(reason: str) -> NoReturn:
    print(f"cannot fuzz: {reason}", file=sys.stderr)
    sys.exit(2)


def nightly() -> str | None:
    """The name of an installed nightly toolchain. Asking `cargo +nightly` instead could download one."""
    if not shutil.which("rustup"):
        return None
    listed = subprocess.run(["rustup", "toolchain", "list"], capture_output=True, text=True, check=False).stdout
    return max((name for name in listed.split() if name.startswith("nightly")), default=None)


def build(cargo: list[str], targets: list[str], options: list[str], environment: dict[str, str]) -> None:
    command = [*cargo, "build", "--quiet", "--locked", "-p", "reknit-fuzz", *options]
    if all(target in CORE_SECONDS for target in targets):
        command.append("--no-default-features")
    if subprocess.run(command, cwd=ROOT, env=os.environ | environment, check=False).returncode != 0:
        give_up(f"the build failed: {' '.join(command)}")


def build_replay(targets: list[str]) -> Path:
    # With the simulator's profile and features, the targets of the core use its build of the library.
    profile = "checked" if all(target in CORE_SECONDS for target in targets) else "fuzz"
    build(["cargo"], targets, ["--profile", profile, "-p", "reknit-sim", "--target-dir", "target", "--bin", "replay"], {})
    return ROOT / "target" / profile / "replay"


def build_libfuzzer(targets: list[str]) -> Path:
    """Returns the folder with one program for each target."""
    toolchain = nightly() or give_up("libFuzzer needs nightly Rust: rustup toolchain install nightly")
    run = ["rustup", "run", toolchain]
    host = subprocess.check_output([*run, "rustc", "--print", "host-tuple"], text=True).strip()
    # With --target, the flags do not apply to build scripts, which could not be linked with them.
    options = ["--profile", "fuzz", "--target-dir", "target/libfuzzer", "--target", host, "--features", "libfuzzer"]
    build([*run, "cargo"], targets, options + [f"--bin={name}" for name in targets], {"RUSTFLAGS": " ".join(RUSTFLAGS)})
    return ROOT / "target/libfuzzer" / host / "fuzz"


def report(target: str, what: str, saved: Path) -> None:
    print(f"Error: target {target} fails on {what}\nagain: .ci/fuzz.py {target} --input {saved}", file=sys.stderr)


def replay(program: Path, target: str, arguments: list[str]) -> bool:
    """Whether no input fails."""
    process = subprocess.Popen([program, target, *arguments])
    if process.wait() < 0:
        what = f"an input that ends the process with signal {-process.returncode}"
        report(target, what, FUZZ / "artifacts" / target / f"running-{process.pid}")
    return process.returncode == 0


def libfuzzer(folder: Path, target: str, seconds: int, seed: int) -> bool:
    """Whether no input fails. Inputs that reach new code stay in fuzz/found, where the next run continues."""
    found, artifacts = FUZZ / "found" / target, FUZZ / "artifacts" / target
    found.mkdir(parents=True, exist_ok=True)
    artifacts.mkdir(parents=True, exist_ok=True)
    options = [f"-seed={seed}", f"-max_total_time={seconds}", f"-artifact_prefix={artifacts}/", "-print_final_stats=1"]
    limits = ["-max_len=4096", "-timeout=60", "-rss_limit_mb=2048"]
    command = [folder / target, found, FUZZ / "corpus" / target]
    log, has_begun = "", False
    with subprocess.Popen([*command, *options, *limits], stderr=subprocess.PIPE, text=True, errors="replace") as process:
        assert process.stderr
        for line in process.stderr:
            has_begun |= "INITED" in line
            if not re.match(r'#\d+\s|INFO:|\s*NEW_FUNC|"', line):
                log += line
            elif "pulse" in line and seconds > 60:
                print(f"{target}: {line}", end="")
    counted = re.search(r"number_of_executed_units: (\d+)", log)
    inputs = counted[1] if counted else "?"
    if process.returncode == 0:
        print(f"{target:<10} {inputs:>8} inputs in {seconds} s: nothing found")
        return True
    print(log, file=sys.stderr)
    saved = re.search(r"Test unit written to (.+)", log) or give_up(f"{target} ended with code {process.returncode}")
    report(target, f"new input {inputs} of seed {seed}" if has_begun else "an input of the corpus", Path(saved[1]))
    return False


def parse() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("targets", nargs="*", metavar="TARGET", help=", ".join(TARGETS))
    parser.add_argument("--seconds", type=int, help="time for each target")
    parser.add_argument("--seed", type=int, default=1 + secrets.randbelow(2**31 - 1), help="by default a new one")
    parser.add_argument("--engine", choices=["libfuzzer", "replay"], default="libfuzzer" if nightly() else "replay")
    parser.add_argument("--input", type=Path, metavar="FILE", help="run only this input")
    arguments = parser.parse_args()
    for target in set(arguments.targets) - set(TARGETS):
        parser.error(f"there is no target {target}; choose from {', '.join(TARGETS)}")
    # libFuzzer takes 0 as "no limit" and as "any seed".
    if arguments.seconds is not None and arguments.seconds < 1 or not 0 < arguments.seed < 2**32:
        parser.error("--seconds must be at least 1, and --seed between 1 and 4294967295")
    if arguments.input and (len(arguments.targets) != 1 or not arguments.input.is_file()):
        parser.error("--input needs exactly one target, and a file that exists")
    return arguments


def main() -> bool:
    arguments = parse()
    targets: list[str] = arguments.targets or list(CORE_SECONDS)
    if arguments.input:
        return replay(build_replay(targets), targets[0], [str(arguments.input.resolve())])
    print(f"fuzzing {', '.join(targets)} with --engine {arguments.engine} --seed {arguments.seed}", flush=True)
    is_guided = arguments.engine == "libfuzzer"
    built = build_libfuzzer(targets) if is_guided else build_replay(targets)
    for target in targets:
        seconds = arguments.seconds or CORE_SECONDS.get(target, 60)
        if is_guided:
            has_passed = libfuzzer(built, target, seconds, arguments.seed)
        else:
            has_passed = replay(built, target, [f"seconds={seconds}", f"seed={arguments.seed}"])
        sys.stdout.flush()
        if not has_passed:
            return False
    return True


if __name__ == "__main__":
    sys.exit(0 if main() else 1)
