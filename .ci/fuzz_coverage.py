#!/usr/bin/env python3
"""Prints the share of the lines of src/protocol that the committed fuzz inputs reach, and the files with most missed lines."""

import argparse
import json
import os
import subprocess
import tempfile
from collections import Counter
from pathlib import Path

from fuzz import CORE, FUZZ, ROOT, build, give_up

PROTOCOL = ROOT / "src" / "protocol"
FILES_SHOWN = 12


def llvm_tools() -> Path:
    """The folder of the LLVM programs that fit the compiler."""
    libraries = subprocess.check_output(["rustc", "--print", "target-libdir"], cwd=ROOT, text=True)
    folder = Path(libraries.strip()).parent / "bin"
    if not (folder / "llvm-cov").exists() and subprocess.call(["rustup", "component", "add", "llvm-tools"], cwd=ROOT) != 0:
        give_up("llvm-cov is missing; install it with: rustup component add llvm-tools")
    return folder


def lines_by_file(program: Path, targets: list[str]) -> dict[Path, tuple[int, int]]:
    """Replays the inputs. Returns the numbers of reached lines and of all lines."""
    tools = llvm_tools()
    with tempfile.TemporaryDirectory() as folder:
        raw, merged = f"{folder}/replay.profraw", f"{folder}/replay.profdata"
        subprocess.run([program, *targets], env=os.environ | {"LLVM_PROFILE_FILE": raw}, check=True)
        subprocess.run([tools / "llvm-profdata", "merge", "--sparse", raw, "--output", merged], check=True)
        report = subprocess.check_output([tools / "llvm-cov", "export", "--summary-only", "--instr-profile", merged, program, PROTOCOL])
    files = json.loads(report)["data"][0]["files"]
    lines = {Path(file["filename"]).relative_to(PROTOCOL): file["summary"]["lines"] for file in files}
    return {path: (counts["covered"], counts["count"]) for path, counts in lines.items()}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("targets", nargs="*", metavar="TARGET", help=f"by default {', '.join(CORE)}")
    targets: list[str] = parser.parse_args().targets or CORE
    program = build("checked", targets, ["--bin", "replay"], {"RUSTC_WORKSPACE_WRAPPER": str(FUZZ / "count_lines.sh")}) / "replay"
    files = lines_by_file(program, targets)
    reached: Counter[str] = Counter()
    total: Counter[str] = Counter()
    for path, (covered, count) in sorted(files.items()):
        for part in ("all", path.parts[0] if len(path.parts) > 1 else "other files"):
            reached[part] += covered
            total[part] += count
    print(f"\n{'src/protocol':<40} {'lines':>6} {'reached':>8}")
    for part, count in total.most_common():
        print(f"{part:<40} {count:>6} {100 * reached[part] / count:>6.1f} %")
    print(f"\n{'file':<40} {'lines':>6} {'missed':>8}")
    for path, (covered, count) in sorted(files.items(), key=lambda file: file[1][0] - file[1][1])[:FILES_SHOWN]:
        print(f"{path!s:<40} {count:>6} {count - covered:>8}")


if __name__ == "__main__":
    main()
