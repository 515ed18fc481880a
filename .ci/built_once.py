#!/usr/bin/env python3
"""Fails if the tests would compile a crate with other features than `cargo run --bin node` and `just sim` do."""

import subprocess
import sys


def crates(*arguments: str) -> set[str]:
    """Each crate of a build, with its features."""
    command = ["cargo", "tree", "--locked", "--prefix", "none", "--no-dedupe", "--format", "{p} [{f}]", *arguments]
    return set(subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True).stdout.splitlines())


def main() -> None:
    repeated = crates("--edges", "normal,build") - crates("--workspace", "--edges", "normal,build,dev")
    if repeated:
        print(*sorted(repeated), sep="\n")
        sys.exit("FAILED: the tests compile these again. Name the dev-dependency in build/features, and repeat with: .ci/built_once.py")


if __name__ == "__main__":
    main()
