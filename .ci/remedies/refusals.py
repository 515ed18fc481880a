"""Refused connections, except those about certificates."""

import asyncio
import re
import threading
from collections.abc import Iterator
from contextlib import closing, contextmanager, suppress

from certificates import create_certificates, tls
from clients import create_token
from cluster import Cluster, case, wait_until
from host import run
from nodes import free_port


def secret(cluster: Cluster) -> str:
    return run(cluster.program, "secret").strip()


@case("wrong-secret")
def wrong_secret(cluster: Cluster) -> None:
    a, b = cluster.found("ab", cluster_secret=secret(cluster))
    b.start(cluster_secret=secret(cluster))
    cluster.expect(a, r"secrets differ; give both the same secret, and restart the node that had another one")
    b.start(cluster_secret=a.settings["cluster_secret"])


@case("peers-need-secret", ways="secret certificates")
def peers_need_secret(cluster: Cluster) -> None:
    a, b = cluster.found("ab")
    create_token(cluster)
    a.start(tokens_file="tokens")
    cluster.expect(b, r"give all nodes the same `cluster_secret`, or certificates, and restart them")
    create_certificates(cluster, "ab")
    shared = {"cluster_secret": secret(cluster)}
    for node in (a, b):
        node.start(**(shared if cluster.way == "secret" else tls(node.name)))


@case("wrong-cluster")
def wrong_cluster(cluster: Cluster) -> None:
    [a] = cluster.found("a")
    stranger = cluster.create("stranger", seed_nodes="")
    stranger.start()
    b = cluster.create("b", seed_nodes=stranger.address)
    b.start()
    wait_until("b has joined the stranger", lambda: b.verdict()["text"].startswith("healthy: 2 of 2"))
    b.start(seed_nodes=a.address)
    command = cluster.expect(b, r"different clusters; to merge these, run `(.*)` at the node that is in the wrong one")[1]
    b.command(command.replace("ADDRESS", a.address))


@case("id-taken")
def id_taken(cluster: Cluster) -> None:
    cluster.found("a")
    twin = cluster.create("twin", node_id="a")
    twin.start()
    cluster.expect(twin, r"the same `node_id`; restart the later one with an id of its own")
    twin.start(node_id="twin")


@case()
def id_of_a_member(cluster: Cluster) -> None:
    cluster.found("ab")
    twin = cluster.create("twin", node_id="b")
    twin.start()
    cluster.expect(twin, r"the cluster refuses this node as a member: .*\bid\b")
    twin.start(node_id="twin")


@case("connection-refused")
def other_secret_at_a_site(cluster: Cluster) -> None:
    shared = secret(cluster)
    cluster.create("a", cluster_secret=shared)
    cluster.create("b", cluster_secret=shared, advertise_address="b.invalid:1")
    a, b = cluster.start_all()
    b.start(cluster_secret="")
    cluster.expect(a, r"refuses connections with b, because .*; give both the same secret")
    b.start(cluster_secret=shared)


@case("other-node")
def other_node(cluster: Cluster) -> None:
    a, b = cluster.found("ab", cluster_secret=secret(cluster))
    b.kill()
    c = cluster.create("c", port=b.settings["port"], cluster_secret=secret(cluster))
    c.start()
    cluster.expect(a, r"another name answers at the address of b; if it belongs to this cluster, the event `refused` has the remedy")
    wait_until("an event has the remedy", lambda: "give both the same secret" in a.command("reknit events"))
    c.start(cluster_secret=a.settings["cluster_secret"])
    cluster.remove("b", a)


@contextmanager
def proxy(port: str, target: str, pattern: bytes, replacement: bytes) -> Iterator[None]:
    """Passes connections to another port, and replaces a pattern in what the callers send."""

    async def copy(reader: asyncio.StreamReader, writer: asyncio.StreamWriter, is_request: bool) -> None:
        with closing(writer):
            while data := await reader.read(65536):
                writer.write(re.sub(pattern, replacement, data) if is_request else data)

    async def relay(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        with closing(writer), suppress(OSError, asyncio.CancelledError):
            answers, requests = await asyncio.open_connection("127.0.0.1", target)
            await asyncio.gather(copy(reader, requests, True), copy(answers, writer, False))

    async def serve() -> None:
        with closing(await asyncio.start_server(relay, "127.0.0.1", port)):
            await asyncio.to_thread(has_ended.wait)

    has_ended = threading.Event()
    thread = threading.Thread(target=asyncio.run, args=[serve()])
    thread.start()
    try:
        yield
    finally:
        has_ended.set()
        thread.join()


def follow_without_proxy(cluster: Cluster, pattern: bytes, replacement: bytes, text: str) -> None:
    """A proxy takes the address of a hub, until a site prints `text`."""
    cluster.create("a")
    cluster.create("b", advertise_address="b.invalid:1")
    a, b = cluster.start_all()
    port = a.settings["port"]
    a.start(port=str(free_port()), advertise_address=a.address)
    with proxy(port, a.settings["port"], pattern, replacement):
        cluster.expect(b, text)
    a.start(port=port)


@case("upgrade-required")
def upgrade_required(cluster: Cluster) -> None:
    follow_without_proxy(cluster, rb"(?im)^upgrade: .*\n", b"", r"arrives incomplete; connect them without an HTTP proxy")


@case("malformed-handshake")
def malformed_handshake(cluster: Cluster) -> None:
    follow_without_proxy(cluster, rb"(?im)^(\S*handshake: ).*\n", rb"\1-\r\n", r"arrives incomplete; connect them without an HTTP proxy")


@case("protocol-version")
def protocol_version(cluster: Cluster) -> None:
    # All releases have one version, so the proxy stands in for a release with another.
    follow_without_proxy(cluster, rb"reknit/\d+", b"reknit/999", r"protocol versions differ; run the same release on both")


@case("unexpected-answer")
def unexpected_answer(cluster: Cluster) -> None:
    follow_without_proxy(cluster, rb"GET /peer", b"GET /other", r"the address of a answers, .* whether another program has its port")
