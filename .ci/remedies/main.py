#!/usr/bin/env python3
"""Follows each remedy that the verdict can print, on real processes.

A case provokes one problem, waits for its text, and does what the text says. All members must then be healthy, and have a key
from before. A control leaves the remedy out, and must not end healthy.
"""

import argparse
import importlib
import shutil
import subprocess
import sys
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from pathlib import Path

import host
from cluster import CASES, NETWORK_ERRORS, Case, Cluster, RemedyLeftOut, require
from nodes import Failure

ROOT = Path(__file__).resolve().parents[2]
SUBJECTS = ["members", "clients", "clocks", "disks", "rules", "partitions", "certificates", "refusals"]
CASES_AT_ONCE = 2
CONTROLS = ["member-down/start", "disk-repaired/check", "prefixes-differ", "wrong-secret"]
# Time in seconds for which a control must stay unhealthy.
CONTROL_TIME = 15
# Problems that real processes cannot provoke: the reason, and the Rust test that follows the remedy.
WITHOUT_CASE = {
    "rows-unrepaired": (
        "the checksums of pages find a damaged file before the scrub misses a row",
        "src/node/health_tests.rs::missing_rows_are_named_until_a_peer_has_replaced_them",
    ),
    "peers-busy": (
        "it takes 256 connections of peers, or a dial in the moment of a stop",
        "actor/runtime/src/transport/registry_tests.rs::one_peer_cannot_take_all_connections",
    ),
    "address-taken": (
        "only callers of the earliest releases are refused for it; the test shows that later ones need no remedy",
        "actor/runtime/src/transport/registry_tests.rs::nodes_with_the_same_address_each_get_their_own_frames",
    ),
}


def check_coverage(cluster: Cluster) -> None:
    """Each problem and each refusal in the metrics of a node has a case, or stands in `WITHOUT_CASE`."""
    [node] = cluster.found("a")
    exported = {label for label, _ in node.labels()}
    covered = {it.label for it in CASES if it.label}
    known = covered | set(WITHOUT_CASE)
    require(exported <= known, f"add cases for {sorted(exported - known)}")
    require(known <= exported, f"no node exports {sorted(known - exported)}")
    for label, (_, test) in WITHOUT_CASE.items():
        file, name = test.split("::")
        require(label not in covered, f"{label} has a case, so take it out of WITHOUT_CASE")
        require(f"fn {name}(" in (ROOT / file).read_text(), f"the test {test} does not exist")


def follow(played: Case, cluster: Cluster) -> None:
    with suppress(RemedyLeftOut):
        played.play(cluster)
    require(cluster.has_seen_problem or played.play is check_coverage, "the case has expected no problem")
    if not cluster.is_control:
        cluster.wait_for_health()
        return
    try:
        cluster.wait_for_health(CONTROL_TIME)
    except Failure:
        return
    raise Failure("the cluster is healthy without the remedy")


def play(name: str, played: Case, folder: Path, arguments: argparse.Namespace) -> bool:
    """Prints the row of a case, and returns whether it has passed."""
    start = time.monotonic()
    details = ""
    with Cluster(folder / name, arguments.program, arguments.old, played, name.startswith("control/")) as cluster:
        try:
            follow(played, cluster)
        except (Failure, subprocess.SubprocessError, *NETWORK_ERRORS) as error:
            old = f" --old {arguments.old}" if arguments.old else ""
            details = f"  {error}\n{cluster.verdicts()}\n  logs: {cluster.folder}\n"
            details += f"  repeat with: .ci/remedies/main.py {arguments.program}{old} {name}\n"
    print(f"{name:44} {'FAILED' if details else 'ok':6} {time.monotonic() - start:4.0f} s\n{details}", end="", flush=True)
    return not details


def main() -> bool:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("program", type=lambda path: Path(path).resolve())
    parser.add_argument("--old", type=lambda path: Path(path).resolve(), help="a release of the former cluster level")
    parser.add_argument("names", nargs="*", help="cases, such as member-down or member-down/remove; control/CASE leaves the remedy out")
    arguments = parser.parse_intermixed_args()
    for subject in SUBJECTS:
        importlib.import_module(subject)
    cases = {"coverage": Case("coverage", check_coverage, "", "")} | {it.name: it for it in CASES}
    known = cases | {f"control/{it.name}": it for it in CASES}
    chosen = [] if arguments.names else [*cases, *(f"control/{name}" for name in CONTROLS)]
    for word in arguments.names:
        found = [name for name in known if f"{name}/".startswith(f"{word}/") and name not in chosen]
        if not found:
            parser.error(f"unknown or repeated case {word}; the cases are: {' '.join(cases)}")
        chosen += found
    for name in [name for name in chosen if name.endswith("/release") and not arguments.old]:
        print(f"{name:44} skipped: it needs --old")
        chosen.remove(name)

    sys.stdout.flush()
    folder = Path(tempfile.mkdtemp(prefix="reknit-remedies-"))
    host.set_up(folder)
    start = time.monotonic()
    with ThreadPoolExecutor(CASES_AT_ONCE) as pool:
        results = list(pool.map(lambda name: play(name, known[name], folder, arguments), chosen))
    print(f"{sum(results)} of {len(results)} passed in {time.monotonic() - start:.0f} s")
    if all(results):
        shutil.rmtree(folder)
    return all(results)


if __name__ == "__main__":
    host.enter_namespaces()
    sys.exit(0 if main() else 1)
