#!/usr/bin/env python3
"""Fuzzes targets with new inputs: by libFuzzer, which is guided by coverage, or on request by the mutating replay.

Without arguments, it does the fuzzing of .ci/run. The exit code is 1 if an input fails, and 2 if nothing could be fuzzed.
"""

import argparse
import os
import re
import secrets
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path
from typing import NoReturn

ROOT = Path(__file__).resolve().parent.parent
FUZZ = ROOT / "fuzz"
TARGETS = sorted(path.stem for path in (FUZZ / "fuzz_targets").glob("*.rs"))
# The targets of .ci/run, with their seconds. They build without the feature `server`.
CORE_SECONDS = {"sync": 45, "wire": 15, "membership": 15}
# Its other targets, with their numbers of new inputs. They begin with the corpus alone, and by default with seed 1.
CORE_RUNS = {"cluster": 100, "link": 1000, "files": 300}
CORE = [*CORE_SECONDS, *CORE_RUNS]
# Any target reaches more branches than this, if the product's code has its counters.
COVERAGE_MIN = 200


def give_up(reason: str) -> NoReturn:
    print(f"cannot fuzz: {reason}", file=sys.stderr)
    sys.exit(2)


def build(profile: str, targets: list[str], options: list[str], environment: dict[str, str]) -> Path:
    """Returns the folder of the programs. With the simulator's profile and features, the targets of the core use its build."""
    command = ["cargo", "build", "--quiet", "--locked", "--profile", profile, "--target-dir", "target", *options]
    command += ["-p", "reknit-fuzz", "-p", "reknit-sim"]
    if set(targets) <= set(CORE):
        command.append("--no-default-features")
    if subprocess.run(command, cwd=ROOT, env=os.environ | environment, check=False).returncode != 0:
        give_up(f"the build failed: {' '.join(command)}")
    return ROOT / "target" / profile


def build_replay(targets: list[str]) -> Path:
    return build("checked" if set(targets) <= set(CORE) else "fuzz", targets, ["--bin", "replay"], {}) / "replay"


def build_libfuzzer(targets: list[str]) -> Path:
    """Returns the folder with one program for each target."""
    options = ["--features", "reknit-fuzz/libfuzzer", *(f"--bin={name}" for name in targets)]
    return build("checked", targets, options, {"RUSTC_WORKSPACE_WRAPPER": str(FUZZ / "instrument.sh")})


def report(target: str, what: str, saved: Path) -> None:
    print(f"Error: target {target} fails on {what}\nagain: .ci/fuzz.py {target} --input {saved}", file=sys.stderr)


def replay(program: Path, target: str, arguments: list[str]) -> bool:
    """Whether no input fails."""
    process = subprocess.Popen([program, target, *arguments])
    if process.wait() < 0:
        what = f"an input that ends the process with signal {-process.returncode}"
        report(target, what, FUZZ / "artifacts" / target / f"running-{process.pid}")
    return process.returncode == 0


def limits(target: str) -> list[str]:
    # redb allocates up to 4 GiB for a damaged page number, before it finds that the file is shorter.
    return ["-max_len=4096", "-timeout=60", f"-rss_limit_mb={4096 + 512 if target == 'files' else 2048}"]


def libfuzzer(folder: Path, target: str, seconds: int | None, seed: int) -> bool:
    """Whether no input fails. With `seconds`, inputs that reach new code stay in fuzz/found, where the next run continues."""
    corpus, found, artifacts = FUZZ / "corpus" / target, FUZZ / "found" / target, FUZZ / "artifacts" / target
    artifacts.mkdir(parents=True, exist_ok=True)
    options = [f"-seed={seed}", f"-artifact_prefix={artifacts}/", "-print_final_stats=1", *limits(target)]
    if target == "cluster":
        # Nearly each run takes some branch a new number of times, so only new branches count.
        options.append("-use_counters=0")
    if seconds:
        found.mkdir(parents=True, exist_ok=True)
        options += [f"-max_total_time={seconds}", str(found), str(corpus)]
    else:
        # The order of a folder and the addresses in comparisons would differ from run to run.
        names = sorted(path.name for path in corpus.iterdir())
        options += [f"-runs={len(names) + CORE_RUNS[target]}", f"-seed_inputs={','.join(names)}", "-use_cmp=0"]
    log, has_begun, coverage = "", False, 0
    with subprocess.Popen([folder / target, *options], cwd=corpus, stderr=subprocess.PIPE, text=True, errors="replace") as process:
        assert process.stderr
        for line in process.stderr:
            has_begun |= "INITED" in line
            if status := re.match(r"#\d+\s.*cov: (\d+)", line):
                coverage = int(status[1])
            if not re.match(r'#\d+\s|INFO:|\s*NEW_FUNC|"', line):
                log += line
            elif "pulse" in line and seconds and seconds > 60:
                print(f"{target}: {line}", end="")
    counted = re.search(r"number_of_executed_units: (\d+)", log)
    inputs = counted[1] if counted else "?"
    if process.returncode == 0:
        if coverage < COVERAGE_MIN:
            give_up(f"{target} is NOT GUIDED: it reached {coverage} branches, so its build lacks the flags of fuzz/instrument.sh")
        print(f"{target:<10} {inputs:>8} inputs of seed {seed} reach {coverage} branches: nothing found")
        return True
    print(log, file=sys.stderr)
    saved = re.search(r"Test unit written to (.+)", log) or give_up(f"{target} ended with code {process.returncode}")
    report(target, f"new input {inputs} of seed {seed}" if has_begun else "an input of the corpus", Path(saved[1]))
    return False


def minimize(folder: Path, target: str) -> None:
    """Replaces the corpus by few inputs that reach the same branches as it and fuzz/found. Inputs with names of their own stay."""
    corpus, found = FUZZ / "corpus" / target, FUZZ / "found" / target
    found.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory() as kept:
        options = ["-set_cover_merge=1", "-use_counters=0", f"-artifact_prefix={found}/", *limits(target)]
        merged = subprocess.run([folder / target, *options, kept, corpus, found], capture_output=True, check=False)
        if merged.returncode != 0 or not os.listdir(kept):
            give_up(f"the merge of {target} failed:\n{merged.stderr.decode(errors='replace')}")
        for path in corpus.glob("[0-9a-f]" * 40):
            path.unlink()
        named = {path.read_bytes() for path in corpus.iterdir()}
        for path in Path(kept).iterdir():
            if path.read_bytes() not in named:
                shutil.copy(path, corpus)
    print(f"{target:<10} {len(os.listdir(corpus)):>8} inputs in {corpus.relative_to(ROOT)}")


def parse() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("targets", nargs="*", metavar="TARGET", help=", ".join(TARGETS))
    parser.add_argument("--seconds", type=int, help="time for each target")
    parser.add_argument("--seed", type=int, help="by default a new one, or 1 for a fixed number of inputs")
    parser.add_argument("--engine", choices=["libfuzzer", "replay"], default="libfuzzer")
    parser.add_argument("--build", action="store_true", help="only build the targets for libFuzzer")
    parser.add_argument("--minimize", action="store_true", help="only merge fuzz/found into the corpus")
    parser.add_argument("--input", type=Path, metavar="FILE", help="run only this input")
    arguments = parser.parse_args()
    for target in set(arguments.targets) - set(TARGETS):
        parser.error(f"there is no target {target}; choose from {', '.join(TARGETS)}")
    # libFuzzer takes 0 as "no limit" and as "any seed".
    if any(number is not None and not 0 < number < 2**32 for number in (arguments.seconds, arguments.seed)):
        parser.error("--seconds and --seed must be between 1 and 4294967295")
    if arguments.input and (len(arguments.targets) != 1 or not arguments.input.is_file()):
        parser.error("--input needs exactly one target, and a file that exists")
    return arguments


def main() -> bool:
    arguments = parse()
    targets: list[str] = arguments.targets or CORE
    if arguments.input:
        return replay(build_replay(targets), targets[0], [str(arguments.input.resolve())])
    if arguments.build:
        build_libfuzzer(targets)
        return True
    if arguments.minimize:
        built = build_libfuzzer(targets)
        for target in targets:
            minimize(built, target)
        return True
    is_guided = arguments.engine == "libfuzzer"
    print(f"fuzzing {', '.join(targets)}: {'guided by coverage' if is_guided else 'NOT GUIDED by coverage'}", flush=True)
    built = build_libfuzzer(targets) if is_guided else build_replay(targets)
    for target in targets:
        seconds = arguments.seconds or (None if target in CORE_RUNS else CORE_SECONDS.get(target, 60))
        seed = arguments.seed or (1 + secrets.randbelow(2**31 - 1) if seconds else 1)
        if is_guided:
            has_passed = libfuzzer(built, target, seconds, seed)
        else:
            has_passed = replay(built, target, [f"seconds={seconds}" if seconds else f"runs={CORE_RUNS[target]}", f"seed={seed}"])
        sys.stdout.flush()
        if not has_passed:
            return False
    return True


if __name__ == "__main__":
    sys.exit(0 if main() else 1)
