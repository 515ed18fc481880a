"""Runs the tests of Redis 7.0 that concern supported commands, from the source package of Debian.
Usage: redis_suite.py PROGRAM FOLDER"""

import hashlib
import os
import pathlib
import re
import socket
import subprocess
import sys
import tarfile
import tempfile
import time
import urllib.request

URL = "http://deb.debian.org/debian/pool/main/r/redis/redis_7.0.15.orig.tar.gz"
SHA256 = "4b1dc4ee6d622a09fff9c6777191209750fb5e5a725ef78ea012d6eef4c22982"
# The files with tests of supported commands.
FILES = ["type/string", "type/incr", "expire", "keyspace", "scan", "pubsub", "protocol", "quit", "scripting"]
# A test that needs something that Reknit leaves out fails with one of these texts.
LEFT_OUT = ["unknown command", "the supported ones", "ONFIG GET is supported", "only strings"]
# Patterns of tests that would wait for replies to such commands.
SKIPPED = ["/CLIENT REPLY OFF", "/Keyspace notifications"]
# Tests that fail although they use supported commands only. docs/redis.md explains the differences.
DIFFERENT = [
    "Very big payload in GET/SET",
    "PEXPIREAT with big integer works",
    # It counts keys that earlier tests with lists have left behind.
    "MOVE basic usage",
    # These expect that a command of one client runs before a later one of another client.
    "PUBLISH/SUBSCRIBE after UNSUBSCRIBE without arguments",
    "PUBLISH/PSUBSCRIBE after PUNSUBSCRIBE without arguments",
    "Mix SUBSCRIBE and PSUBSCRIBE",
    # It expects another error, from a `loadstring` that exists.
    "Binary code loading failed",
    # It exceeds the time limit in a build without optimization.
    "EVAL - cmsgpack pack/unpack smoke test",
]
# The tests begin with FUNCTION FLUSH, but Reknit has no functions.
EMPTY = """
proc ::redis::__method__function {id fd args} { return OK }
"""


def unpack(folder):
    source = os.path.join(folder, "redis-7.0.15")
    if not os.path.exists(source):
        data = urllib.request.urlopen(URL, timeout=60).read()
        assert hashlib.sha256(data).hexdigest() == SHA256, "the source package has changed"
        with tempfile.TemporaryFile() as file:
            file.write(data)
            file.seek(0)
            tarfile.open(fileobj=file).extractall(folder)
        with open(f"{source}/tests/support/redis.tcl", "a") as file:
            file.write(EMPTY)
    # Most tests of scripts run a second time as functions.
    scripting = pathlib.Path(source, "tests/unit/scripting.tcl")
    scripting.write_text(scripting.read_text().replace("foreach is_eval {0 1}", "foreach is_eval {1}"))
    return source


def free_port():
    with socket.create_server(("127.0.0.1", 0)) as server:
        return server.getsockname()[1]


def run(program, source, name):
    """Returns the number of passed tests, of tests that need something else, and the other failures."""
    redis = free_port()
    # Thousands of single writes would wait for a disk.
    memory = "/dev/shm" if os.path.isdir("/dev/shm") else None
    with tempfile.TemporaryDirectory(dir=memory) as folder:
        arguments = ["--port", free_port(), "--redis-port", redis, "--data-dir", folder]
        node = subprocess.Popen([program, "serve", *map(str, arguments)], stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        try:
            for _ in range(200):
                if socket.socket().connect_ex(("127.0.0.1", redis)) == 0:
                    break
                time.sleep(0.05)
            tags = "-needs:debug -needs:repl -needs:config-maxmemory -large-memory -slow"
            options = ["--ignore-encoding", "--ignore-digest", "--durable", "--clients", "1", "--tags", tags]
            options += [] if name in ["keyspace", "scripting"] else ["--singledb"]
            options += [option for test in SKIPPED for option in ["--skiptest", test]]
            command = ["./runtest", "--host", "127.0.0.1", "--port", str(redis), *options, "--single", f"unit/{name}"]
            result = subprocess.run(command, cwd=source, capture_output=True, text=True, errors="replace", timeout=600)
        finally:
            node.kill()
            node.wait()
    output = re.sub("\x1b\\[[0-9;]*m", "", result.stdout)
    passed = len(re.findall(r"^\[ok\]", output, re.M))
    # The end of the output repeats all failures.
    failed = dict(re.findall(r"^\*\*\* \[err\]: (.*?) in tests/.*?\n(.*?)(?=^\*\*\* |^Cleanup|\Z)", output, re.S | re.M))
    left_out = [name for name, text in failed.items() if any(reason in text for reason in LEFT_OUT)]
    others = {name: text for name, text in failed.items() if name not in left_out}
    assert passed > 0 or failed, output
    return passed, len(left_out), others


def main():
    began = time.time()
    try:
        source = unpack(sys.argv[2])
    except OSError as error:
        sys.exit(f"FAILED: cannot fetch {URL}: {error}")
    unexpected = False
    print(f"{'tests of Redis 7.0':20} {'passed':>7} {'need other commands':>20} {'differ':>7}")
    for name in FILES:
        passed, left_out, others = run(sys.argv[1], source, name)
        print(f"{name:20} {passed:7} {left_out:20} {len(others):7}", flush=True)
        for test, text in others.items():
            if test not in DIFFERENT:
                unexpected = True
                print(f"FAILED: {test}\n{text}")
    print(f"{time.time() - began:.0f} s")
    sys.exit(unexpected)


main()
