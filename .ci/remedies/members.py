"""Members that are down, unknown or not found."""

from cluster import KEPT, Cluster, case, wait_until
from host import HOSTS


@case(ways="start remove")
def member_down(cluster: Cluster) -> None:
    a, _, c = cluster.found("abc")
    c.kill()
    cluster.expect(a, r"c has been down.*; start it again, or run")
    if cluster.way == "start":
        c.start()
    else:
        cluster.remove("c", a)


@case(ways="hub remove")
def no_member_reached(cluster: Cluster) -> None:
    hub = cluster.create("a")
    for name in "bc":
        cluster.create(name, advertise_address=f"{name}.invalid:1")
    _, b, c = cluster.start_all()
    hub.kill()
    if cluster.way == "hub":
        cluster.expect(b, r"c has been down.*; this node reaches no member, so check its own link and its hub first")
        hub.start()
    else:
        c.kill()
        cluster.expect(b, r"does not reach a majority")
        cluster.remove("a", b)
        cluster.remove("c", b)


@case("cluster-unmet", ways="seed found")
def cluster_unmet(cluster: Cluster) -> None:
    a = cluster.create("a")
    b = cluster.create("b")
    b.start()
    b.put(KEPT, KEPT)
    found = cluster.expect(b, r"start its seed nodes, or to found a new cluster, add its own address (\S+) to `seed_nodes`")
    if cluster.way == "found":
        b.start(seed_nodes=f"{a.address},{found[1]}")
        wait_until("b has founded a cluster", lambda: ("cluster-unmet", "1") not in b.labels())
        # The absent seed node is a problem of its own.
        cluster.expect(b, rf"cannot reach seed node {a.address}")
    a.start()


@case(ways="start remove")
def seed_unreachable(cluster: Cluster) -> None:
    a, b = cluster.found("ab")
    c = cluster.create("c")
    b.start(seed_nodes=f"{a.address},{c.address}")
    cluster.expect(b, rf"cannot reach seed node {c.address}: .*; start it, or take it out of `seed_nodes` and restart this node")
    if cluster.way == "start":
        c.start()
    else:
        del cluster.members["c"]
        b.start(seed_nodes=a.address)


@case("backup-member-unmet")
def backup_member_unmet(cluster: Cluster) -> None:
    a, b = cluster.found("ab")
    a.command("reknit backup backup")
    a.kill()
    b.kill()
    cluster.members.clear()
    copy = cluster.create("copy")
    copy.start(restore="backup")
    for name in "ab":
        copy.command(cluster.expect(copy, rf"if it is a separate cluster, run `(reknit members remove {name})`")[1])


@case("name-unresolved")
def name_unresolved(cluster: Cluster) -> None:
    others = HOSTS.read_text()
    HOSTS.write_text(f"{others}127.0.0.1 a.test b.test\n")
    for name in "ab":
        node = cluster.create(name)
        node.settings["advertise_address"] = f"{name}.test:{node.settings['port']}"
    a, b = cluster.start_all()
    a.stop()
    b.stop()
    # Both move, so that their last addresses do not help.
    HOSTS.write_text(others)
    a.start(bind_address="127.0.0.2")
    b.start(bind_address="127.0.0.2", seed_nodes=a.settings["advertise_address"])
    name = cluster.expect(a, r"cannot look up the name in the address (\S+):\d+ of b; check the name servers")[1]
    HOSTS.write_text(f"{others}127.0.0.2 {name}\n")
