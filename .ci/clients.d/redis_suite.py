"""Runs the tests of Redis 7.0 that concern supported commands, from the source package of Debian.
Usage: redis_suite.py PROGRAM FOLDER [--long] [FILE...]. The long tests need an optimized build."""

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
from concurrent.futures import ThreadPoolExecutor

from nodes import Process, free_port

URL = "http://deb.debian.org/debian/pool/main/r/redis/redis_7.0.15.orig.tar.gz"
SHA256 = "4b1dc4ee6d622a09fff9c6777191209750fb5e5a725ef78ea012d6eef4c22982"
# The files with tests of supported commands.
FILES = ["type/string", "type/incr", "expire", "keyspace", "scan", "pubsub", "protocol", "quit", "scripting", "multi"]
TYPE_FILES = ["type/list", "type/zset", "type/set", "type/hash", "type/stream", "sort"]
# The kernel gives these to no other socket. The tests use up to 32 ports below their own.
PORTS = iter(range(12000, 20000, 40))
IS_LONG = "--long" in sys.argv
# Without --long, these files and tests are left out, and these patterns are replaced to make the data smaller.
LONG_FILES = ["type/list-2", "type/list-3"]
LONG_TESTS = [
    "/(Hash|DIFF|XRANGE) fuzzing|fuzzy test|stress testing|stresser|Stress test the hash|skiplist (implementation|order)",
    "/issue #(4906|2175)|^COPY basic usage for stream$",
    "/^ZM?SCORE - (listpack|skiplist)|^SADD overflows|^Mass RPOP|^LINDEX (consistency|random)|is sorted$",
    "/^XADD with (MAXLEN|MINID) option|^XTRIM with MAXLEN option basic|^XTRIM with(out)? ~|LIMIT consecutive",
    # Without optimization, a push can take longer than this timeout.
    "/with non-integer timeout",
    # These repeat tests for the other encoding.
    "/^Z.* - skiplist$|RAND.* with <count> - (hashtable|intset)$",
]
SMALLER = {
    "type/hash": ("1024", "24"),
    "type/set": (r"< 200\} \{incr i\}", "< 200} {incr i [expr {$i == 6 ? 188 : 1}]}"),
    "type/stream": (r"\b10000\b", "300"),
    "sort": (r" 10000? (lpush|sadd) .*", ""),
}
# A test that needs something that Reknit leaves out fails with one of these texts.
LEFT_OUT = ["unknown command", "the supported ones", "ONFIG GET is supported", "no consumer groups"]
# These would wait for an event of each command. Events name effects, and report only the last of several quick changes.
SKIPPED = ["/Keyspace notifications: ((general|list|set|zset|hash|stream) events|new key)"]
# These expect a blocked client to take its item before the next command runs. A failure would leave that client behind.
SKIPPED += ["Linked LMOVEs", "Circular BRPOPLPUSH", "PUSH resulting from BRPOPLPUSH affect WATCH"]
# It hangs unless the commands of two clients run in the order in which they were sent.
SKIPPED += ["BRPOPLPUSH with multiple blocked clients"]
SKIPPED += [] if IS_LONG else LONG_TESTS
# Tests that fail although they use supported commands only. README.md explains the differences.
DIFFERENT = [
    "Very big payload in GET/SET",
    "PEXPIREAT with big integer works",
    # It counts keys that an earlier test with consumer groups has left behind.
    "MOVE basic usage",
    # These expect that a command of one client runs before a later one of another client.
    "PUBLISH/SUBSCRIBE after UNSUBSCRIBE without arguments",
    "PUBLISH/PSUBSCRIBE after PUNSUBSCRIBE without arguments",
    "Mix SUBSCRIBE and PSUBSCRIBE",
    # `CONFIG GET` names the events that are always on.
    "Keyspace notifications: test CONFIG GET/SET of event flags",
    # It expects another error, from a `loadstring` that exists.
    "Binary code loading failed",
    # It exceeds the time limit in a build without optimization.
    "EVAL - cmsgpack pack/unpack smoke test",
    # As in Redis 7.2, a script can call these, and they do not wait.
    *(f"EVAL - Scripts can't run {name} command" for name in ["blpop", "brpop", "brpoplpush", "blmove", "bzpopmin", "bzpopmax"]),
    # Adding a member that is there is a write, and aborts a WATCH.
    "SMOVE only notify dstset when the addition is successful",
    # These expect `~` to remove only whole blocks of entries.
    "XADD with LIMIT delete entries no more than limit",
    "XADD with LIMIT consecutive calls",
    "XADD with MAXLEN option and the '~' argument",
    "XTRIM with MAXLEN option basic test",
    "XTRIM with ~ is limited",
    "XTRIM with LIMIT delete entries no more than limit",
    # These expect 17 digits. As in Redis 7.2, a score has the shortest text that gives the same number.
    *(f"{command} - {encoding}" for command in ["ZSCORE", "ZMSCORE"] for encoding in ["listpack", "skiplist"]),
    # It reads the size of Redis's radix tree.
    "XDEL fuzz test",
    # These need the result of DUMP from the test before them.
    "Hash ziplist of various encodings - sanitize dump",
    "List ziplist of various encodings - sanitize dump",
]
# The tests begin with FUNCTION FLUSH, but Reknit has no functions.
EMPTY = """
proc ::redis::__method__function {id fd args} { return OK }
"""
# The tests of collections choose among the encodings of Redis, also outside any test. Reknit has only one.
ENCODINGS = """
rename ::redis::__dispatch__raw__ ::redis::__send__
proc ::redis::__dispatch__raw__ {id method argv} {
    if {[regexp -nocase {^config set \S*(ziplist|listpack|intset|compress|stream-node|save)} "$method [lrange $argv 0 1]"]} { return OK }
    ::redis::__send__ $id $method $argv
}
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
    client = pathlib.Path(source, "tests/support/redis.tcl")
    client.write_text(client.read_text().split(EMPTY)[0] + EMPTY + ENCODINGS)
    # Most tests of scripts run a second time as functions.
    scripting = pathlib.Path(source, "tests/unit/scripting.tcl")
    scripting.write_text(scripting.read_text().replace("foreach is_eval {0 1}", "foreach is_eval {1}"))
    return source


def run(program, source, name):
    """Returns the number of passed tests, of tests that need something else, and the other failures."""
    redis = free_port(PORTS)
    if name in SMALLER and not IS_LONG:
        text = pathlib.Path(source, f"tests/unit/{name}.tcl").read_text()
        pathlib.Path(source, f"tests/unit/{name}-small.tcl").write_text(re.sub(*SMALLER[name], text))
        name += "-small"
    # Thousands of single writes would wait for a disk.
    memory = "/dev/shm" if os.path.isdir("/dev/shm") else None
    with tempfile.TemporaryDirectory(dir=memory) as folder, tempfile.NamedTemporaryFile() as log:
        arguments = ["--port", free_port(PORTS), "--redis-port", redis, "--data-dir", folder]
        with Process(program, "serve", *arguments, output=pathlib.Path(log.name)) as node:
            node.wait_until_ready("the node", lambda: socket.socket().connect_ex(("127.0.0.1", redis)) == 0)
            tags = "-needs:debug -needs:repl -needs:config-maxmemory -large-memory" + ("" if IS_LONG else " -slow")
            options = ["--ignore-encoding", "--ignore-digest", "--durable", "--clients", "1", "--tags", tags]
            options += [] if name in ["keyspace", "scripting"] else ["--singledb"]
            options += [option for test in SKIPPED for option in ["--skiptest", test]]
            options += ["--baseport", str(free_port(PORTS))]
            command = ["./runtest", "--host", "127.0.0.1", "--port", str(redis), *options, "--single", f"unit/{name}"]
            result = subprocess.run(command, cwd=source, capture_output=True, text=True, errors="replace", timeout=600)
    output = re.sub("\x1b\\[[0-9;]*m", "", result.stdout)
    passed = len(re.findall(r"^\[ok\]", output, re.M))
    # The end of the output repeats all failures.
    failed = dict(re.findall(r"^\*\*\* \[err\]: (.*?) in tests/.*?\n(.*?)(?=^\*\*\* |^Cleanup|\Z)", output, re.S | re.M))
    left_out = [name for name, text in failed.items() if any(reason in text for reason in LEFT_OUT)]
    others = {name: text for name, text in failed.items() if name not in left_out}
    # An error outside a test ends its group of tests.
    if len(re.findall(r"^\*\*\* \[", output, re.M)) > len(re.findall(r"^\*\*\* \[err\]: .* in tests/", output, re.M)):
        others[f"{name} has ended early"] = output[-3000:]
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
    names = [name for name in sys.argv[3:] if name != "--long"] or FILES + TYPE_FILES + (LONG_FILES if IS_LONG else [])
    results = {name: run(sys.argv[1], source, name) for name in names if name in FILES}
    # The tests of blocking commands mostly wait.
    with ThreadPoolExecutor(3) as pool:
        results |= pool.map(lambda name: (name, run(sys.argv[1], source, name)), [name for name in names if name not in FILES])
    for name, (passed, left_out, others) in results.items():
        print(f"{name:20} {passed:7} {left_out:20} {len(others):7}", flush=True)
        for test, text in others.items():
            if test not in DIFFERENT:
                unexpected = True
                print(f"FAILED: {test}\n{text}")
    print(f"{time.time() - began:.0f} s")
    sys.exit(unexpected)


main()
