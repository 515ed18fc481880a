"""Members whose settings, rules or cluster levels differ."""

import json
from contextlib import suppress

from cluster import FORMER_LEVEL, KEPT, Cluster, Node, case, require, wait_until
from nodes import Failure

POLICY = "hits/=counter"
FORMER = "north/=2"
NEW = f"{FORMER},south/=2"


@case("settings-differ", ways="policies placement")
def settings_differ(cluster: Cluster) -> None:
    settings = {"policies": POLICY} if cluster.way == "policies" else {"placement": FORMER}
    cluster.found("a", **settings)
    b = cluster.create("b")
    b.start()
    cluster.expect(b, r"unlike this node, a has other .*; they exchange no data until both have the same")
    model = cluster.expect(b, r"unlike its cluster, this node has .*; restart it with the settings of (\w+)")[1]
    b.start(**{cluster.way: cluster.members[model].settings[cluster.way]})


@case("settings-differ", ways="all empty")
def further_rules(cluster: Cluster) -> None:
    [a] = cluster.found("a", placement=FORMER)
    b = cluster.create("b", placement=NEW)
    b.start()
    cluster.expect(b, r"settings of a; if it refuses them .*, give these to all members, or start it with an empty `data_dir`")
    with suppress(Failure):
        b.start(placement=FORMER)
    require(b.process and b.process.returncode, "b does not refuse the settings of a")
    if cluster.way == "all":
        b.start(placement=NEW)
        a.start(placement=NEW)
    else:
        b.empty_data_dir()
        b.start()


def join_early(cluster: Cluster, **new: str) -> list[Node]:
    """The new node c has rules that wait for b, which is down."""
    a, b = cluster.found("ab", placement=FORMER)
    b.stop()
    a.start(**new)
    c = cluster.create("c", **({"placement": FORMER} | new))
    c.start()
    return [a, b, c]


def laggards(cluster: Cluster, node: Node) -> list[Node]:
    names = cluster.expect(node, r"wait for ([^;]+); restart these with the `policies` and `placement` of this node")[1]
    return [cluster.members[name] for name in names.split(", ")]


@case("settings-differ", ways="members empty")
def early_placement(cluster: Cluster) -> None:
    a, b, c = join_early(cluster, placement=NEW)
    cluster.expect(c, r"so restart the members that `reknit status` at a names with them; or start this node with the former rules")
    if cluster.way == "members":
        for node in laggards(cluster, a):
            node.start(placement=NEW)
        return
    c.empty_data_dir()
    c.start(placement=FORMER)
    wait_until("c has the data", lambda: c.ask("GET", f"/kv/{KEPT}"))
    # The wait for the rules remains, and has a remedy of its own.
    b.start(placement=NEW)
    c.start(placement=NEW)


@case("settings-differ")
def early_policies(cluster: Cluster) -> None:
    _, b, c = join_early(cluster, policies=POLICY)
    cluster.expect(c, r"still waits for these rules, so restart this node with the former ones, and then with these")
    c.start(policies="")
    c.start(policies=POLICY)
    wait_until("c has the data", lambda: c.ask("GET", f"/kv/{KEPT}"))
    b.start(policies=POLICY)


@case("rules-wait", ways="restart remove")
def rules_wait(cluster: Cluster) -> None:
    a, b, c = cluster.found("abc")
    c.kill()
    for node in (a, b):
        node.start(policies=POLICY)
    cluster.expect(a, r"wait for c; .* or remove those that will not return")
    if cluster.way == "remove":
        cluster.remove("c", a)
        return
    for node in laggards(cluster, a):
        node.start(policies=POLICY)


@case("rules-wait", ways="former delete")
def rules_meet_a_misfit(cluster: Cluster) -> None:
    a, b = cluster.found("ab")
    a.start(policies=POLICY)
    b.put("hits/a", "many")
    wait_until("a has the key", lambda: a.ask("GET", "/kv/hits/a"))
    a.start()
    cluster.expect(a, r"wait for a restart of this node, because .*hits/a.*; set `policies` to .* delete the key first")
    if cluster.way == "former":
        a.start(policies="")
    else:
        a.command("reknit del hits/a")
        wait_until("the delete has reached b", lambda: "hits/a" not in b.command("reknit ls"))
        a.start()
        b.start(policies=POLICY)


@case("rules-lag", ways="same former")
def rules_lag(cluster: Cluster) -> None:
    a, b = cluster.found("ab")
    a.start(placement=FORMER)
    name = cluster.expect(b, r"which wait for this node; restart it with the same, or (\w+) with the former")[1]
    if cluster.way == "same":
        b.start(placement=FORMER)
    else:
        cluster.members[name].start(placement="")


@case("prefixes-differ")
def prefixes_differ(cluster: Cluster) -> None:
    a, b = cluster.found("ab")
    b.start(majority_prefixes="locks/")
    cluster.expect(a, r"b has other `majority_prefixes` than this node; .* until all nodes have the same")
    a.start(majority_prefixes="locks/")


def wait_for_rise(node: Node) -> None:
    wait_until("the level has risen", lambda: json.loads(node.ask("GET", "/status"))["level"]["current"] > int(FORMER_LEVEL))


@case("level-differs", ways="setting release")
def level_too_low(cluster: Cluster) -> None:
    a, b = cluster.found("ab")
    wait_for_rise(a)
    b.empty_data_dir()
    if cluster.way == "release" and cluster.old:
        b.program = cluster.old
        b.start()
    else:
        b.start(max_cluster_level=FORMER_LEVEL)
    cluster.expect(a, r"they exchange no data until b runs a later release, or has a higher `max_cluster_level`")
    b.program = cluster.program
    b.start(max_cluster_level="")


@case("level-differs", ways="upgrade remove export")
def level_risen_alone(cluster: Cluster) -> None:
    a, b, c = cluster.found("abc", max_cluster_level=FORMER_LEVEL)
    b.start(max_cluster_level="")
    b.stop()
    c.stop()
    a.empty_data_dir()
    a.start(max_cluster_level="")
    wait_for_rise(a)
    a.put("alone", "value")
    b.start()
    cluster.expect(b, r"a has risen to .* alone, .*; upgrade or remove these, or export the writes of a and start it with an empty")
    if cluster.way == "upgrade":
        c.start(max_cluster_level="")
    elif cluster.way == "remove":
        cluster.remove("c", b)
    else:
        (cluster.folder / "export.ndjson").write_text(a.command("reknit export"))
        a.empty_data_dir()
        a.start()
        c.start()
        cluster.wait_for_health()
        b.command("reknit import export.ndjson")
    wait_until("b has the write of a", lambda: b.ask("GET", "/kv/alone"))
