"""Certificates that expire, or that peers refuse."""

from clocks import set_clock
from cluster import Cluster, Node, case
from host import run, with_clock

DAY = 86_400
# Time in seconds that the nodes have to meet before a certificate expires.
LAST_SECONDS = 20


def create_certificates(cluster: Cluster, names: str, out: str = "certs") -> None:
    run(cluster.program, "cert", "create", *names, "--out", out, cwd=cluster.folder)


def tls(name: str) -> dict[str, str]:
    return {"tls_certificate": f"certs/{name}.pem", "tls_key": f"certs/{name}-key.pem", "tls_authority": "certs/ca.pem"}


def found_with_tls(cluster: Cluster) -> list[Node]:
    create_certificates(cluster, "ab")
    for name in "ab":
        cluster.create(name, **tls(name))
    return cluster.start_all()


def openssl(cluster: Cluster, line: str, age_seconds: int = 0) -> None:
    """Runs `openssl` in the folder of the certificates, at a time in the past."""
    clock = cluster.folder / "openssl.clock"
    clock.write_text(f"-{age_seconds}\n")
    run(*with_clock(clock), "openssl", *line.split(), cwd=cluster.folder / "certs")


def issue(cluster: Cluster, name: str, hosts: str = "", usages: str = "serverAuth,clientAuth", left: int = 365 * DAY) -> None:
    """Replaces the certificate of a node with one that ends in `left` seconds."""
    hosts = hosts or f"DNS:{name}.node.reknit,IP:127.0.0.1"
    line = f"req -x509 -config /dev/null -CA ca.pem -CAkey ca-key.pem -key {name}-key.pem -out {name}.pem -subj /CN={name} -days 400"
    openssl(cluster, f"{line} -addext subjectAltName={hosts} -addext extendedKeyUsage={usages}", 400 * DAY - left)


@case("certificate-expiring")
def certificate_expiring(cluster: Cluster) -> None:
    renew_node(cluster, 5 * DAY, "expires in")


@case("certificate-expired")
def certificate_expired(cluster: Cluster) -> None:
    renew_node(cluster, LAST_SECONDS, "expired")


def renew_node(cluster: Cluster, left: int, words: str) -> None:
    a, b = found_with_tls(cluster)
    issue(cluster, "b", left=left)
    b.start()
    name = cluster.expect(a, rf"the certificate of b {words} .*; renew `tls_certificate` of (\w+), and reload that node with SIGHUP")[1]
    a.command(f"reknit cert renew {name}")
    cluster.members[name].reload()


@case("certificate-expiring")
def authority_expiring(cluster: Cluster) -> None:
    renew_authority(cluster, 5 * DAY, "expires in")


@case("certificate-expired")
def authority_expired(cluster: Cluster) -> None:
    renew_authority(cluster, LAST_SECONDS, "expired")


def renew_authority(cluster: Cluster, left: int, words: str) -> None:
    a, b = found_with_tls(cluster)
    openssl(cluster, "x509 -in ca.pem -key ca-key.pem -days 400 -out short.pem", 400 * DAY - left)
    (cluster.folder / "certs/short.pem").replace(cluster.folder / "certs/ca.pem")
    a.start()
    b.start()
    cluster.expect(a, rf"the authority of .* {words} .*; renew the authority at all nodes and clients, and reload the nodes")
    a.command("reknit cert renew --authority")
    a.reload()
    b.reload()


@case("peers-need-tls")
def peers_need_tls(cluster: Cluster) -> None:
    a, b = found_with_tls(cluster)
    b.start(**dict.fromkeys(tls("b"), ""))
    name = cluster.expect(a, r"uses TLS; give (\w+) `tls_certificate`, `tls_key` and the same `tls_authority`, and restart it")[1]
    cluster.members[name].start(**tls(name))


@case("peers-need-certificate")
def certificate_name(cluster: Cluster) -> None:
    a, b = found_with_tls(cluster)
    issue(cluster, "b", hosts="DNS:printer.node.reknit,IP:127.0.0.1")
    b.start()
    command = cluster.expect(a, r"the certificate of b lacks the name .* as from `(.*) NODE` once the old ones are deleted, and reload it")[1]
    for file in ("tls_certificate", "tls_key"):
        (cluster.folder / b.settings[file]).unlink()
    b.command(f"{command} b")
    b.reload()


@case("certificate-invalid")
def certificate_invalid(cluster: Cluster) -> None:
    a, b = found_with_tls(cluster)
    issue(cluster, "b", usages="codeSigning")
    b.start()
    command = cluster.expect(a, r"the certificate of b is unfit .* as from `(.*) NODE`, and reload it")[1]
    b.command(f"{command} b")
    b.reload()


@case("unknown-authority")
def unknown_authority(cluster: Cluster) -> None:
    a, b = found_with_tls(cluster)
    create_certificates(cluster, "b", "other")
    b.start(**{key: file.replace("certs", "other") for key, file in tls("b").items()})
    cluster.expect(a, r"has not signed the certificate .*; give both the same authority and certificates from it, and reload them")
    for key, file in tls("b").items():
        (cluster.folder / b.settings[key]).write_bytes((cluster.folder / file).read_bytes())
    a.reload()
    b.reload()


@case("certificate-host")
def certificate_host(cluster: Cluster) -> None:
    a, b = found_with_tls(cluster)
    a.stop()
    b.stop()
    a.start(bind_address="127.0.0.2")
    b.start(bind_address="127.0.0.2", seed_nodes=a.address)
    command = cluster.expect(b, r"the certificate of a lacks the host .*; add that host, as with `(.*)`, and reload the node")[1]
    for node in (a, b):
        node.command(command.replace("NODE", node.name).replace("HOST", "127.0.0.2"))
        node.reload()


@case("certificate-dates", ways="clock renew")
def certificate_dates(cluster: Cluster) -> None:
    a, b = found_with_tls(cluster)
    b.stop()
    if cluster.way == "clock":
        set_clock(a, -3 * DAY)
    else:
        issue(cluster, "b", left=-DAY)
    a.start()
    b.start()
    cluster.expect(a, r"the certificate of b has expired or is not valid yet, .*; correct that clock, or renew the certificate")
    if cluster.way == "clock":
        set_clock(a, 0)
    else:
        b.command("reknit cert renew b")
        b.reload()


@case("certificate-revoked")
def certificate_revoked(cluster: Cluster) -> None:
    a, b = found_with_tls(cluster)
    b.kill()
    a.command("reknit members revoke b")
    b.start()
    command = cluster.expect(b, r"is revoked; if that machine is in the right hands, .* as from `(.*)`, and reload it")[1]
    b.command(command.replace("NODE", "b"))
    b.reload()
