"""Wrong clocks."""

from cluster import FORMER_LEVEL, Cluster, Node, case


def set_clock(node: Node, lead_seconds: int) -> None:
    """Sets the clock of a node. The first call must come before its start."""
    draft = node.clock.with_suffix(".draft")
    draft.write_text(f"{lead_seconds:+}\n")
    draft.replace(node.clock)


@case("clock-wrong", ways="ahead behind")
def clock_corrected(cluster: Cluster) -> None:
    for name in "abc":
        set_clock(cluster.create(name), 0)
    _, _, c = cluster.start_all()
    set_clock(c, 3600 if cluster.way == "ahead" else -3600)
    cluster.expect(c, rf"the clock of this node \(c\) is 60 min {cluster.way} .*uses the cluster's time; correct the clock")
    set_clock(c, 0)


@case("clock-wrong", ways="ahead behind")
def clock_wrong(cluster: Cluster) -> None:
    # At this level, each node goes by its own clock.
    for name in "abc":
        set_clock(cluster.create(name, max_cluster_level=FORMER_LEVEL), 0)
    a, _, c = cluster.start_all()
    set_clock(c, 3600 if cluster.way == "ahead" else -3600)
    cluster.expect(a, rf"the clock of c is 60 min {cluster.way} .*the others'.*; correct it")
    set_clock(c, 0)


@case("clock-disputed")
def clock_disputed(cluster: Cluster) -> None:
    a, b = cluster.found("ab", max_cluster_level=FORMER_LEVEL)
    set_clock(b, 3600)
    b.start()
    cluster.expect(a, r"the clock of b is 60 min ahead of that of this node .*; compare both with the true time, and correct it")
    set_clock(b, 0)
