#!/usr/bin/env python3
"""Runs a cluster of three real processes under load for a long time, and checks that nothing grows with its age.

Processes are killed, restarted, and replaced by new nodes with new names. At the end, all nodes must have the same data. Their
memory and disks may not have grown from the second quarter of the time to the last one.

Usage: .ci/soak.py MINUTES COMMAND..., for example .ci/soak.py 30 target/release/reknit serve
"""
import http.client, json, os, random, shutil, signal, sys, tempfile, threading, time
from pathlib import Path

from nodes import Failure, Process, free_port, wait_until

KEYS = 20_000
CLIENTS = 4
NODES = 3
PAUSE_BETWEEN_FAULTS = 10
SETTLES_WITHIN = 120
# Growth that is always allowed: caches and free pages.
SLACK_MIB = {"memory": 48, "disk": 48}


class Node:
    def __init__(self, folder, command, name, port, ports):
        self.folder, self.command, self.name, self.port, self.ports = folder, command, name, port, ports
        self.log = os.path.join(folder, f"{name}.log")
        self.data = os.path.join(folder, name)
        self.start()

    def start(self):
        seeds = ",".join(f"127.0.0.1:{port}" for port in self.ports if port != self.port)
        arguments = ["--node-id", self.name, "--port", self.port, "--data-dir", self.data, "--seed-nodes", seeds,
                     "--cluster-secret", "only-for-this-test-7f3a91c2d8e645b0", "--forget-after", "60s", "--sync-interval", "10s", "--log-level", "warn"]
        self.process = Process(*self.command, *arguments, output=Path(self.log))

    def ask(self, method, path, body=None, timeout=10):
        connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=timeout)
        try:
            connection.request(method, path, body, {"Content-Type": "text/plain"})
            answer = connection.getresponse()
            return answer.status, answer.read()
        finally:
            connection.close()

    def state(self):
        return json.loads(self.ask("GET", "/status")[1])["seen_hash"], json.loads(self.ask("GET", "/merkle_tree/root")[1])

    def sizes(self):
        with open(f"/proc/{self.process.pid}/status") as status:
            memory = next(int(line.split()[1]) // 1024 for line in status if line.startswith("VmRSS"))
        files = (os.path.join(folder, name) for folder, _, names in os.walk(self.data) for name in names)
        return {"memory": memory, "disk": sum(os.path.getsize(file) for file in files) >> 20}


def write(nodes, is_over, counts, number):
    """Overwrites, deletes and reads random keys at random nodes. A node that is down is skipped."""
    rng = random.Random(number)
    while not is_over.is_set():
        key, draw = f"/kv/soak/{rng.randrange(KEYS)}", rng.random()
        try:
            if draw < 0.1:
                status, _ = rng.choice(nodes).ask("DELETE", key)
            elif draw < 0.2:
                status, _ = rng.choice(nodes).ask("PUT", key + "?ttl=30s", os.urandom(50).hex())
            else:
                status, _ = rng.choice(nodes).ask("PUT", key, os.urandom(100).hex())
            counts[status] = counts.get(status, 0) + 1
        except (OSError, http.client.HTTPException):
            time.sleep(0.01)


def disturb(nodes, rng, born):
    """Kills, restarts or replaces one node."""
    place = rng.randrange(NODES)
    node, action = nodes[place], rng.choice(["kill", "restart", "replace"])
    if action == "replace":
        # It leaves in good order, so the others have its data.
        if node.ask("POST", "/members/leave", "{}", timeout=30)[0] != 200:
            return "not replaced"
        node.process.wait(60)
        shutil.rmtree(node.data)
        nodes[place] = Node(node.folder, node.command, f"node{born}", node.port, node.ports)
    else:
        node.process.stop(signal.SIGKILL if action == "kill" else signal.SIGTERM, 60)
        node.start()
    return f"{action} {node.name}"


def settle(nodes):
    """Waits until all nodes have the same data. Returns their different states otherwise."""
    states = []

    def agree():
        states[:] = [node.state() for node in nodes]
        return all(state == states[0] for state in states)

    try:
        wait_until("the nodes agree", agree, SETTLES_WITHIN, 1, (OSError, KeyError, ValueError, http.client.HTTPException))
    except Failure:
        return states
    return None


def judge(samples):
    """The sizes that grew from the second quarter to the last one."""
    quarter = max(len(samples) // 4, 1)
    for what, slack in SLACK_MIB.items():
        early = max(sample[what] for sample in samples[quarter:2 * quarter] or samples)
        late = max(sample[what] for sample in samples[-quarter:])
        print(f"{what}: {early} MiB in the second quarter, {late} MiB in the last one")
        if late > early * 1.5 + slack:
            yield f"{what} grew from {early} to {late} MiB"


def main():
    minutes, command = float(sys.argv[1]), [os.path.abspath(sys.argv[2]), *sys.argv[3:]]
    folder, ports = tempfile.mkdtemp(prefix="reknit-soak-"), [free_port() for _ in range(NODES)]
    nodes = [Node(folder, command, f"node{number}", port, ports) for number, port in enumerate(ports)]
    is_over, counts, samples, failures = threading.Event(), {}, [], []
    clients = [threading.Thread(target=write, args=(nodes, is_over, counts, number)) for number in range(CLIENTS)]
    try:
        time.sleep(5)
        [client.start() for client in clients]
        rng, born, end = random.Random(1), NODES, time.time() + minutes * 60
        while time.time() < end:
            time.sleep(PAUSE_BETWEEN_FAULTS)
            sizes = [node.sizes() for node in nodes]
            samples.append({what: max(size[what] for size in sizes) for what in SLACK_MIB})
            print(disturb(nodes, rng, born), samples[-1], counts, flush=True)
            born += 1
        is_over.set()
        [client.join() for client in clients]
        states = settle(nodes)
        if states is not None:
            failures.append(f"the nodes disagree after {SETTLES_WITHIN} s: {states}")
        failures.extend(judge(samples))
        for name in sorted(os.listdir(folder)):
            if name.endswith(".log"):
                with open(os.path.join(folder, name), errors="replace") as log:
                    failures.extend(f"{name}: {line.strip()}" for line in log if " ERROR " in line)
    finally:
        is_over.set()
        for node in nodes:
            node.process.stop()
    if failures:
        raise SystemExit("\n".join(["FAILED", *failures[:20], f"logs and data: {folder}"]))
    shutil.rmtree(folder)
    print(f"passed: {minutes:g} minutes, {sum(counts.values())} requests, {born - NODES} faults")


if __name__ == "__main__":
    main()
