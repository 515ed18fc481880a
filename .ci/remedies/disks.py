"""Full and damaged disks."""

import hashlib
import http.client
import os
import random
import shutil
from contextlib import suppress

from cluster import Cluster, Node, case, require, wait_until
from host import run

MIB = 1 << 20
PAGE = 4096
ITEMS = [f"item{number:03}" for number in range(300)]
DAMAGED = ITEMS[150]


def resize(node: Node, size: int) -> None:
    # The present options name the owner as the host knows it, which the namespace refuses.
    run("mount", "--options-mode=ignore", "-o", f"remount,size={size}", node.disk)


def take_space(node: Node, left: int) -> None:
    """Another program takes the disk, except for `left` bytes."""
    with (node.disk / "other").open("wb") as file:
        os.posix_fallocate(file.fileno(), 0, shutil.disk_usage(node.disk).free - left)


def fill(node: Node, words: str) -> None:
    """Writes large values until the verdict has these words."""

    def write() -> bool:
        with suppress(http.client.HTTPException):
            node.ask("PUT", f"/kv/large/{random.random()}", random.randbytes(MIB // 4).hex())
        return words in str(node.verdict())

    wait_until(words, write)


@case(ways="delete space")
def disk_full(cluster: Cluster) -> None:
    [a] = cluster.found("a")
    resize(a, 96 * MIB)
    take_space(a, 32 * MIB)
    fill(a, "the disk is full")
    cluster.expect(a, r"the disk is full: .*; delete keys or make space, and it resumes")
    if cluster.way == "delete":
        a.command("reknit del --prefix large/ --yes")
    else:
        (a.disk / "other").unlink()
    a.put("later", "value")


@case(ways="delete larger")
def disk_low(cluster: Cluster) -> None:
    [a] = cluster.found("a")
    resize(a, 320 * MIB)
    take_space(a, 48 * MIB)
    fill(a, "the disk is nearly full")
    cluster.expect(a, r"the disk is nearly full; delete keys, or make it larger")
    if cluster.way == "delete":
        a.command("reknit del --prefix large/ --yes")
    else:
        resize(a, 640 * MIB)


def value_of(key: str) -> str:
    return hashlib.sha256(key.encode()).hexdigest()


def found_with_items(cluster: Cluster) -> Node:
    """A node that has `ITEMS` only in its database, because a restore writes nothing to the log."""
    [a] = cluster.found("a")
    for key in ITEMS:
        a.put(key, value_of(key))
    a.command("reknit backup backup")
    a.empty_data_dir()
    a.start(restore="backup")
    a.settings["restore"] = ""
    return a


def erase_page(node: Node) -> None:
    """Stops a node, and overwrites the page of `DAMAGED`."""
    node.stop()
    file = node.data / "reknit.redb"
    content = file.read_bytes()
    value = value_of(DAMAGED)[:16].encode()
    require(value in content, "the value is not in the file")
    pages = [content[at : at + PAGE] for at in range(0, len(content), PAGE)]
    file.write_bytes(b"".join(bytes(PAGE) if value in page else page for page in pages))


def read_damaged(node: Node) -> str:
    with suppress(http.client.HTTPException):
        return node.ask("GET", f"/kv/{DAMAGED}")
    return ""


def require_repair(node: Node) -> None:
    wait_until(f"{node.name} has {DAMAGED} again", lambda: read_damaged(node) == value_of(DAMAGED))


def damage_beside_peer(cluster: Cluster) -> list[Node]:
    a = found_with_items(cluster)
    b = cluster.create("b")
    b.start()
    cluster.wait_for_health()
    b.stop()
    erase_page(a)
    a.start()
    read_damaged(a)
    return [a, b]


REPAIRED = r"repaired its damaged store.*; check or replace the disk, and then delete `(\S+)` in its `data_dir`"


@case("disk-repaired", ways="check replace")
def disk_repaired(cluster: Cluster) -> None:
    a, b = damage_beside_peer(cluster)
    b.start()
    require_repair(a)
    file = cluster.expect(b, REPAIRED)[1]
    if cluster.way == "check":
        (a.data / file).unlink()
    else:
        a.empty_data_dir()
        a.start(seed_nodes=b.address)
    require_repair(a)


@case("records-corrupt")
def records_corrupt(cluster: Cluster) -> None:
    a, b = damage_beside_peer(cluster)
    command = cluster.expect(a, r"in quarantine, .*; start the members that are down, and check its disk; `(.*)` at a lists")[1]
    require(DAMAGED in a.command(command), f"`{command}` does not list {DAMAGED}")
    b.start()
    (a.data / cluster.expect(a, REPAIRED)[1]).unlink()
    require_repair(a)


@case("records-lost", ways="write delete restore")
def records_lost(cluster: Cluster) -> None:
    a = found_with_items(cluster)
    erase_page(a)
    a.command(f"reknit check {a.data} --salvage {a.disk}/saved")
    a.start(data_dir=f"{a.disk}/saved")
    command = cluster.expect(a, r"no member can repair; `(.*)` at a lists the keys; write or delete them, or restore them")[1]
    listed = a.command(command)
    keys = [key for key in ITEMS if key in listed]
    require(DAMAGED in keys, f"`{command}` does not list {DAMAGED}")
    if cluster.way == "delete":
        for key in keys:
            a.command(f"reknit del {key}")
        return
    if cluster.way == "write":
        for key in keys:
            a.put(key, value_of(key))
    else:
        a.command("reknit restore backup")
    require_repair(a)
