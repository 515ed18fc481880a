#!/usr/bin/env python3
"""Follows docs/own-actors.md word for word, in a new folder outside the checkout. Usage: .ci/own_actors.py.

The crates and the guide come from the archives that `cargo package` makes of the working tree. Each `sh` block is run, each
`rust` block is saved, each `toml` block is appended, and each `diff` block is applied. The lines of a `text` block must appear
in the output of the commands before it.
"""

import os
import re
import subprocess
import sys
import tempfile
import tomllib
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
TARGET = ROOT / "target/own-actors"
RUNTIME, SIMULATOR = "reknit-actor", "reknit-actor-sim"
GUIDE = "docs/own-actors.md"


def fail(problem: str) -> None:
    sys.exit(f"docs/own-actors.md: {problem}\nrepeat with: .ci/own_actors.py")


def run(script: str, folder: Path) -> subprocess.CompletedProcess[str]:
    # The flags of this workspace must not reach the crate.
    variables = {name: value for name, value in os.environ.items() if name not in ("RUSTFLAGS", "CARGO_TARGET_DIR")}
    # The compiled dependencies are kept for the next run.
    variables["CARGO_TARGET_DIR"] = str(TARGET)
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


def unpack(folder: Path) -> None:
    """Packages both crates, and unpacks each into the subfolder with its name."""
    # Following the guide builds the packages, so cargo need not verify them with a build of its own.
    options = ["--quiet", "--locked", "--no-verify", "--allow-dirty", f"--target-dir={TARGET}"]
    subprocess.run(["cargo", "package", "-p", RUNTIME, "-p", SIMULATOR, *options], cwd=ROOT, check=True)
    version = tomllib.loads((ROOT / "Cargo.toml").read_text())["workspace"]["package"]["version"]
    for name in (RUNTIME, SIMULATOR):
        subprocess.run(["tar", "-xf", TARGET / f"package/{name}-{version}.crate"], cwd=folder, check=True)
        (folder / f"{name}-{version}").rename(folder / name)
    needed = tomllib.loads((folder / SIMULATOR / "Cargo.toml").read_text())["dependencies"][RUNTIME]["version"]
    if needed != f"={version}":
        fail(f"{SIMULATOR} must need exactly version {version} of {RUNTIME}, but accepts {needed}")
    # The packaged simulator looks for the runtime in the registry.
    (folder / ".cargo").mkdir()
    (folder / ".cargo/config.toml").write_text(f'[patch.crates-io]\n{RUNTIME} = {{ path = "{RUNTIME}" }}\n')


def check_contents(package: Path) -> None:
    """A package has the licences and the guide. Each link works, or the README names its target as a file of the repository."""
    for name in ("LICENSE-MIT", "LICENSE-APACHE", GUIDE):
        if not (package / name).is_file() or (package / name).read_bytes() != (ROOT / name).read_bytes():
            fail(f"the package {package.name} lacks the text of {name}")
    elsewhere = re.search(r"only the repository of Reknit has:(.*)", (package / "README.md").read_text())
    named = [package / name for name in re.findall(r"`(.+?)`", elsewhere[1] if elsewhere else "")]
    for page in package.rglob("*.md"):
        for link in re.findall(r"\]\((?!https?:)([^)#]+)", page.read_text()):
            target = (page.parent / link).resolve()
            if not target.exists() and not any(map(target.is_relative_to, named)):
                fail(f"{page.name} links to {link}; add that file to the package {package.name}, or name it in its README")


def check_manifest(crate: Path) -> None:
    """Cargo knows all keys of the manifest, and the programs of the crate do not depend on the simulator."""
    done = run("cargo tree --edges normal,build --prefix none", crate)
    if done.returncode != 0 or "warning:" in done.stdout or f"\n{RUNTIME} " not in done.stdout or SIMULATOR in done.stdout:
        fail(f"expected no warning, and {RUNTIME} without {SIMULATOR}:\n{done.stdout}")


def follow(folder: Path) -> None:
    crate, output = folder / "counter", ""
    guide = (folder / SIMULATOR / GUIDE).read_text()
    guide = re.sub(r"(cargo add (\S+) .*)--git URL-OF-THIS-REPOSITORY", r"\1--path ../\2", guide)
    blocks = re.findall(r"(?s)(.*?)```(\w+)\n(.*?)```", guide)
    for (prose, kind, content), (_, _, following) in zip(blocks, [*blocks[1:], ("", "", "")], strict=True):
        paths = re.findall(r"`(\S+\.(?:rs|toml))`:", prose)
        if kind == "sh":
            done = run(content, crate if crate.exists() else folder)
            output = done.stdout
            if done.returncode != int("\nFAILED " in following):
                fail(f"the commands ended with code {done.returncode}:\n{output}")
        elif kind == "rust":
            (crate / paths[-1]).write_text(content)
        elif kind == "toml":
            (crate / paths[-1]).write_text(f"{(crate / paths[-1]).read_text()}\n{content}")
        elif kind == "diff":
            old, new = (line[1:] for line in content.splitlines())
            (crate / paths[-1]).write_text((crate / paths[-1]).read_text().replace(old, new))
        else:
            missing = [line for line in content.splitlines() if line not in output.splitlines()]
            if missing:
                fail(f"the output lacks {missing}:\n{output}")
    check_manifest(crate)


with tempfile.TemporaryDirectory() as temporary:
    outside = Path(temporary).resolve()
    unpack(outside)
    check_contents(outside / RUNTIME)
    check_contents(outside / SIMULATOR)
    follow(outside)
print("the guide works as written")
