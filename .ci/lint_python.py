#!/usr/bin/env python3
"""Runs ruff on the Python files of the project, and `mypy --strict` on those that are no tests.

Both tools are installed in a virtual environment below target/, so the Python of the system stays as it is.
"""

import os
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
TOOLS = ROOT / "target/python-tools"
PACKAGES = ["ruff==0.17.8", "mypy==2.5.0"]
# The Python files of commit d5583f5, which predate this check. They are listed because a shallow clone lacks that commit.
OLDER = {
    ".ci/clients",
    ".ci/clients.d/py_consul.py",
    ".ci/clients.d/redis_py.py",
    ".ci/clients.d/redis_suite.py",
    ".ci/kill.py",
    ".ci/page.py",
    ".ci/soak.py",
    "deploy/package",
    "examples/service_discovery.py",
}
# Folders without source code of the project.
SKIPPED = {".git", "target", "node_modules", "corpus", "found", "artifacts"}


def python_files() -> Iterator[Path]:
    """All files that end in .py or name Python in their first line, relative to the root. Links are left out."""
    for folder, folders, names in os.walk(ROOT):
        folders[:] = [name for name in folders if name not in SKIPPED and not Path(folder, name, "pyvenv.cfg").exists()]
        for path in (Path(folder, name) for name in names):
            if not path.is_symlink() and (path.suffix == ".py" or is_script(path)):
                yield path.relative_to(ROOT)


def is_script(path: Path) -> bool:
    if path.suffix or not path.is_file():
        return False
    with path.open("rb") as file:
        line = file.readline(200)
    return line.startswith(b"#!") and b"python" in line


def is_test(path: Path) -> bool:
    return "tests" in path.parts or path.stem.startswith("test_") or path.stem.endswith(("_test", "_tests"))


def run(*command: str | Path) -> bool:
    has_passed = subprocess.run(command, cwd=ROOT, check=False).returncode == 0
    if not has_passed:
        print("FAILED:", *command, file=sys.stderr)
    return has_passed


def install() -> bool:
    python = TOOLS / "bin/python"
    has_environment = python.exists() and (TOOLS / "bin/pip").exists() or run(sys.executable, "-m", "venv", "--clear", TOOLS)
    return has_environment and run(python, "-m", "pip", "install", "--quiet", "--disable-pip-version-check", *PACKAGES)


def main() -> bool:
    if not install():
        return False
    files = sorted(path for path in python_files() if str(path) not in OLDER)
    typed = [path for path in files if not is_test(path)]
    results = [run(TOOLS / "bin/ruff", "check", "--quiet", "--no-cache", *files)]
    mypy = ["--strict", "--scripts-are-modules", "--no-error-summary", "--follow-imports=silent", f"--cache-dir={TOOLS}/cache"]
    # One run for each file, because scripts in different folders may have the same name.
    results += [run(TOOLS / "bin/mypy", *mypy, path) for path in typed]
    print(f"ruff checked {len(files)} files, mypy {len(typed)}")
    return all(results)


if __name__ == "__main__":
    sys.exit(0 if main() else 1)
