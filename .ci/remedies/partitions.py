"""Partitions that lack copies, or cannot move."""

from contextlib import suppress

from cluster import Cluster, case
from disks import fill, take_space
from nodes import Failure


@case(ways="add lower")
def too_few_copies(cluster: Cluster) -> None:
    a, b = cluster.found("ab", placement="=4x2")
    for node in (a, b):
        node.start(placement="=4x3")
    copies = cluster.expect(a, r"all keys have (\d) of 3 copies, .*; add a node, or lower `replicas`")[1]
    if cluster.way == "add":
        cluster.create("c", placement="=4x3").start()
        return
    for node in (a, b):
        node.start(placement=f"=4x{copies}")


@case(ways="rule labels")
def no_owner(cluster: Cluster) -> None:
    [a] = cluster.found("a", placement="=2@site=north", labels="site=north")
    a.start(labels="site=south")
    cluster.expect(a, r"there is no node .* that could own it; check `on` in the rule and `labels` of the nodes")
    if cluster.way == "rule":
        a.start(placement="=2@site=south")
    else:
        a.start(labels="site=north")


@case()
def partitions_unserved(cluster: Cluster) -> None:
    a, b = cluster.found("ab", placement="=8x1")
    b.kill()
    name = cluster.expect(a, r"no node serves their partition: (\w+) has the data and is down")[1]
    cluster.members[name].start()


@case(ways="start remove")
def move_waits_for_member(cluster: Cluster) -> None:
    a, _, c = cluster.found("abc", placement="=8x2")
    c.kill()
    cluster.create("d", placement="=8x2").start()
    cluster.expect(a, r"cannot finish moving.* c, which is down; start it, or remove it if it will not return")
    if cluster.way == "start":
        c.start()
    else:
        cluster.remove("c", a)


@case(ways="own other")
def move_waits_for_disk(cluster: Cluster) -> None:
    a, b = cluster.found("ab", placement="=8x1")
    take_space(b, 4096)
    fill(b, "the disk is full")
    for node in (a, b):
        node.start(placement="=8x2")
    if cluster.way == "own":
        cluster.expect(b, r"cannot finish moving.* b, whose disk is full; make space on it")
    else:
        cluster.expect(a, r"cannot finish moving.* b, which is read-only; if its disk is full, make space on it")
    (b.disk / "other").unlink()


@case()
def leaving(cluster: Cluster) -> None:
    a, b, c = cluster.found("abc", placement="=8x2")
    c.kill()
    # The departure outlasts the command, because it waits for c.
    with suppress(Failure):
        b.command("reknit members leave")
    found = cluster.expect(a, r"b is leaving, .*; `(.*)` at (\w+) keeps it")
    cluster.members[found[2]].command(found[1])
    c.start()
