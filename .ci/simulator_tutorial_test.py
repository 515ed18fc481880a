#!/usr/bin/env python3
"""Runs the transcripts of docs/simulator-tutorial.md and README.md in an empty folder, and compares their output.

Usage: .ci/simulator_tutorial_test.py SIM REKNIT
Shell functions stand in for `just sim` and `cargo run`, so that nothing is built.
"""

import os
import re
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
PAGES = ["docs/simulator-tutorial.md", "README.md"]
EXAMPLE = "examples/skewed.yaml"
STAND_INS = """
just() { [ "$1" = sim ] && "$SIM" "${@:2}"; }
cargo() { [ "${*:1:5}" = "run --quiet --bin sim --" ] && "$SIM" "${@:6}"; }
"""


def steps(text: str) -> list[tuple[str, str]]:
    """The command and the expected output of each prompt."""
    blocks = re.findall(r"(?s)```console\n(.*?)```", text)
    found = [step for block in blocks for step in re.findall(r"(?m)^\$ (.*\n(?:> .*\n)*)((?:(?!\$ ).*\n)*)", block)]
    assert len(found) == len(re.findall(r"(?m)^\$ ", text)) > 0
    return [(command.replace("\n> ", "\n"), output.strip()) for command, output in found]


def check(command: str, expected: str, work: str, environment: dict[str, str]) -> None:
    """The output must match, with any text for `…`. Only a run that is shown as failed may end with code 1, and it must."""
    done = subprocess.run(["bash", "-c", STAND_INS + command], cwd=work, env=environment, capture_output=True, text=True, check=False)
    pattern = ".*".join(map(re.escape, expected.split("…")))
    code = 1 if re.search(r"(?m)^FAILED ", expected) else 0
    if done.returncode != code or not re.fullmatch(pattern, done.stdout.strip(), re.DOTALL):
        got = f"FAILED with code {done.returncode}: {command}{done.stdout}{done.stderr}"
        sys.exit(f"{got}\nexpected code {code}, and:\n{expected}\nagain: {' '.join(sys.argv)}")


def main() -> None:
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    sim, reknit = (str(Path(program).resolve()) for program in sys.argv[1:])
    environment = {"PATH": os.environ["PATH"], "SIM": sim, "SIM_PROGRAM": reknit}
    if (ROOT / EXAMPLE).read_text() not in (ROOT / "README.md").read_text():
        sys.exit(f"FAILED: README.md does not show the text of {EXAMPLE}")
    all_steps = [step for page in PAGES for step in steps((ROOT / page).read_text())]
    with tempfile.TemporaryDirectory() as work:
        for folder in ["examples", "scenarios"]:
            Path(work, folder).mkdir()
        shutil.copy(ROOT / EXAMPLE, Path(work, EXAMPLE))
        for command, expected in all_steps:
            check(command, expected, work, environment)
    print(f"the {len(all_steps)} commands of the simulator's tutorial and of the README work")


if __name__ == "__main__":
    main()
