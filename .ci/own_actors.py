#!/usr/bin/env python3
"""Follows docs/own-actors.md word for word, in a new folder outside the checkout. Usage: .ci/own_actors.py.

The crates come from the last commit, through a git URL. Each `sh` block is run, each `rust` block is saved, and each `diff`
block is applied. The lines of a `text` block must appear in the output of the commands before it.
"""

import os
import re
import subprocess
import sys
import tempfile
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
GUIDE = ROOT / "docs/own-actors.md"


def fail(problem: str) -> None:
    sys.exit(f"docs/own-actors.md: {problem}\nrepeat with: .ci/own_actors.py")


def run(commands: str, folder: Path) -> subprocess.CompletedProcess[str]:
    # The flags of this workspace must not reach the crate.
    variables = {name: value for name, value in os.environ.items() if name not in ("RUSTFLAGS", "CARGO_TARGET_DIR")}
    # The compiled dependencies are kept for the next run.
    variables["CARGO_TARGET_DIR"] = str(ROOT / "target/own-actors")
    script = commands.replace("URL-OF-THIS-REPOSITORY", ROOT.as_uri())
    print(script, flush=True)
    return subprocess.run(
        ["bash", "-ec", script],
        cwd=folder,
        env=variables,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
        check=False,
    )


def follow(folder: Path) -> None:
    crate, output = folder / "counter", ""
    blocks = re.findall(r"(?s)(.*?)```(\w+)\n(.*?)```", GUIDE.read_text())
    for (prose, kind, content), (_, _, following) in zip(blocks, [*blocks[1:], ("", "", "")], strict=True):
        paths = re.findall(r"`(src/\S+\.rs)`:", prose)
        if kind == "sh":
            done = run(content, crate if crate.exists() else folder)
            output = done.stdout
            if done.returncode != int("\nFAILED " in following):
                fail(f"the commands ended with code {done.returncode}:\n{output}")
        elif kind == "rust":
            (crate / paths[-1]).write_text(content)
        elif kind == "diff":
            old, new = (line[1:] for line in content.splitlines())
            (crate / paths[-1]).write_text((crate / paths[-1]).read_text().replace(old, new))
        else:
            missing = [line for line in content.splitlines() if line not in output.splitlines()]
            if missing:
                fail(f"the output lacks {missing}:\n{output}")


with tempfile.TemporaryDirectory() as temporary:
    follow(Path(temporary))
print("the guide works as written")
