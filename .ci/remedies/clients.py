"""Clients that a node refuses."""

import http.client
import socket
import subprocess
from contextlib import ExitStack, closing

from certificates import create_certificates, tls
from cluster import Cluster, Node, case, require
from host import FOREIGN_ADDRESS
from nodes import free_port


def create_token(cluster: Cluster) -> str:
    """Replaces the files `tokens` and `token`, and returns the token."""
    result = subprocess.run([cluster.program, "token", "app", "--scopes", "admin"], capture_output=True, text=True, check=True)
    token = max(result.stderr.split(), key=len)
    (cluster.folder / "tokens").write_text(result.stdout)
    (cluster.folder / "token").write_text(token)
    return token


def serves_pool(node: Node, size: int) -> bool:
    with ExitStack() as pool:
        for _ in range(size):
            connection = pool.enter_context(socket.create_connection(("127.0.0.1", int(node.settings["redis_port"])), 30))
            connection.sendall(b"PING\r\n")
            if not connection.recv(256).startswith(b"+PONG"):
                return False
    return True


@case(ways="smaller raise")
def redis_clients(cluster: Cluster) -> None:
    [a] = cluster.found("a", redis_port=str(free_port()), redis_max_clients="4")
    require(not serves_pool(a, 8), "the node serves too many clients")
    limit = int(cluster.expect(a, r"at the limit of (\d+) connections; use smaller pools, or raise `redis_max_clients`")[1])
    if cluster.way == "raise":
        a.start(redis_max_clients=str(limit * 2))
    cluster.wait_for_health()
    require(serves_pool(a, 8 if cluster.way == "raise" else limit), "the node still refuses clients")


def status_for_another_host(node: Node, token: str) -> int:
    with closing(http.client.HTTPConnection(node.address, timeout=30, source_address=(FOREIGN_ADDRESS, 0))) as connection:
        connection.request("GET", "/status", headers={"Authorization": f"Bearer {token}"})
        return connection.getresponse().status


@case(ways="certificates insecure")
def plain_token(cluster: Cluster) -> None:
    token = create_token(cluster)
    [a] = cluster.found("a", tokens_file="tokens")
    require(status_for_another_host(a, token) == 403, "the node takes the token")
    cluster.expect(a, r"the token app came from .*; give the node certificates and replace the token, or set `insecure_tokens: true`")
    if cluster.way == "certificates":
        create_certificates(cluster, "a")
        create_token(cluster)
        a.start(**tls("a"))
    else:
        a.start(insecure_tokens="true")
        require(status_for_another_host(a, token) == 200, "the node still refuses the token")
