#!/usr/bin/env python3
"""Tests the web page /ui in headless Chromium, against three real nodes.

The test watches a write arrive, opens a key with the keyboard, reads its history and a conflict, and kills a node. It also
checks a narrow screen, the dark theme, and that the console shows no errors.

Usage: .ci/page.py REKNIT [FOLDER]. With a folder, it saves a screenshot of each state, in light, dark and on a phone.
Needs Chromium (Debian: apt-get install chromium).
"""
import base64, json, os, shutil, socket, subprocess, sys, tempfile, time, urllib.request

from nodes import Process, wait_until

PATIENCE = 60
PORTS = [28181, 28182, 28183]


def http(method, url, body=None, kind="application/json"):
    request = urllib.request.Request(url, method=method, data=body, headers={"Content-Type": kind})
    with urllib.request.urlopen(request, timeout=10) as answer:
        return answer.read()


def eventually(what, ask):
    return wait_until(f"/ui: {what}", ask, PATIENCE, 0.1, (OSError, KeyError))


class Browser:
    """One browser tab, controlled with the Chrome DevTools Protocol over a WebSocket."""

    def __init__(self, binary, folder, url, pictures):
        self.folder = pictures
        self.process = Process(
            binary, "--headless=new", "--no-sandbox", "--disable-gpu", "--no-first-run", "--remote-debugging-port=0",
            "--disable-background-networking", "--disable-component-update", "--disable-sync",
            f"--user-data-dir={folder}/browser", "--window-size=1400,1000", "about:blank")
        port = eventually("the browser", lambda: open(f"{folder}/browser/DevToolsActivePort").read().split()[0])
        tabs = json.loads(http("GET", f"http://127.0.0.1:{port}/json/list"))
        tab = next(tab for tab in tabs if tab["type"] == "page")
        self.socket = socket.create_connection(("127.0.0.1", int(port)), timeout=PATIENCE)
        path = tab["webSocketDebuggerUrl"].split(str(port), 1)[1]
        key = base64.b64encode(os.urandom(16)).decode()
        self.socket.sendall(
            f"GET {path} HTTP/1.1\r\nHost: 127.0.0.1:{port}\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n"
            f"Sec-WebSocket-Key: {key}\r\nSec-WebSocket-Version: 13\r\n\r\n".encode())
        self.bytes = b""
        while b"\r\n\r\n" not in self.bytes:
            self.bytes += self.socket.recv(4096)
        self.bytes = self.bytes.split(b"\r\n\r\n", 1)[1]
        self.number, self.console = 0, []
        for domain in ["Runtime", "Log", "Page"]:
            self.call(f"{domain}.enable")
        self.call("Page.navigate", url=url)

    def take(self, count):
        while len(self.bytes) < count:
            more = self.socket.recv(1 << 16)
            if not more:
                raise SystemExit("/ui: the browser went away")
            self.bytes += more
        taken, self.bytes = self.bytes[:count], self.bytes[count:]
        return taken

    def message(self):
        text = b""
        while True:
            first, length = self.take(2)
            length &= 127
            if length >= 126:
                length = int.from_bytes(self.take(2 if length == 126 else 8), "big")
            text += self.take(length)
            if first & 0x80:
                return json.loads(text)

    def call(self, method, **params):
        self.number += 1
        text = json.dumps({"id": self.number, "method": method, "params": params}).encode()
        mask, size = os.urandom(4), len(text)
        head = bytes([0x81, 0x80 | size]) if size < 126 else bytes([0x81, 0x80 | 126]) + size.to_bytes(2, "big")
        self.socket.sendall(head + mask + bytes(byte ^ mask[at % 4] for at, byte in enumerate(text)))
        while True:
            told = self.message()
            if told.get("id") == self.number:
                # The page was loading another address, so the caller may try again.
                if "navigated" in told.get("error", {}).get("message", ""):
                    raise OSError(told["error"]["message"])
                if "error" in told:
                    raise SystemExit(f"/ui: {method}: {told['error']}")
                return told["result"]
            if told.get("method") in ["Runtime.consoleAPICalled", "Runtime.exceptionThrown", "Log.entryAdded"]:
                self.console.append(json.dumps(told["params"])[:500])

    def see(self, script):
        result = self.call("Runtime.evaluate", expression=script, returnByValue=True, awaitPromise=True)
        if "exceptionDetails" in result:
            raise SystemExit(f"/ui: {script}: {result['exceptionDetails']}")
        return result["result"].get("value")

    def key(self, name, code):
        text = "\r" if name == "Enter" else ""
        self.call("Input.dispatchKeyEvent", type="keyDown", key=name, code=name, windowsVirtualKeyCode=code, text=text)
        self.call("Input.dispatchKeyEvent", type="keyUp", key=name, code=name, windowsVirtualKeyCode=code)

    def screenshots(self, state):
        """Saves the page as it is now: light, dark, and on a phone."""
        if not self.folder:
            return
        for name, scheme, width, height in [("light", "light", 1400, 570), ("dark", "dark", 1400, 900), ("phone", "light", 390, 1200)]:
            self.call("Emulation.setEmulatedMedia", features=[{"name": "prefers-color-scheme", "value": scheme}])
            self.call("Emulation.setDeviceMetricsOverride", width=width, height=height, deviceScaleFactor=1, mobile=name == "phone")
            time.sleep(0.3)
            shot = self.call("Page.captureScreenshot", format="png")
            with open(f"{self.folder}/{state}-{name}.png", "wb") as file:
                file.write(base64.b64decode(shot["data"]))
        self.call("Emulation.clearDeviceMetricsOverride")
        self.call("Emulation.setEmulatedMedia", features=[])


def check(is_so, what):
    if not is_so:
        raise SystemExit(f"/ui: {what}")


def start(node, folder, number):
    port = PORTS[number]
    seeds = ",".join(f"127.0.0.1:{port}" for port in PORTS)
    return Process(
        node, "serve", "--port", port, "--node-id", f"node{number + 1}", "--seed-nodes", seeds, "--log-level", "error",
        "--policies", "log/=history:prefer-network,cart/=siblings", "--gossip-interval", "500ms", "--probe-interval", "200ms", "--suspect-timeout", "1s",
        cwd=folder, errors=None)


def use(browser, nodes):
    at = [f"http://127.0.0.1:{port}" for port in PORTS]
    row = "[...document.querySelectorAll('#members tr')].map(row => row.textContent)"
    eventually("three members alive", lambda: sum("alive" in text for text in browser.see(row) or []) == 3)

    def is_live():
        # The page shows only writes that come after it has begun to follow the changes.
        http("PUT", f"{at[1]}/kv/live/now", b'{"seen": true}')
        return "live/now" in browser.see("document.getElementById('feed').textContent")

    eventually("a write at another node, live", is_live)

    # Open a value with the keyboard alone.
    def press(label):
        eventually(f"{label} in the listing", lambda: label in browser.see("document.getElementById('list').textContent"))
        browser.see("document.activeElement.blur()")
        for _ in range(60):
            browser.key("Tab", 9)
            if browser.see("document.activeElement.closest('#list') ? document.activeElement.textContent : ''").strip() == label:
                return browser.key("Enter", 13)
        raise SystemExit(f"/ui: the Tab key does not lead to {label}")

    browser.see("document.getElementById('theme').scrollIntoView()")
    press("users/")
    press("john")
    eventually("the value of the key", lambda: "Socks" in browser.see("document.getElementById('detail').textContent"))
    eventually("a green header", lambda: browser.see("document.getElementById('verdict').className") == "ok")
    check("Healthy: 3 of 3 members" in browser.see("document.getElementById('mode').textContent"), "the verdict is not shown")
    browser.screenshots("healthy")

    def click(place, label):
        found = f"[...document.querySelectorAll('{place} button')].find(one => one.textContent.includes('{label}'))"
        # Find and click in one browser call, because the page may redraw its lists in between.
        eventually(f"{label} in {place}", lambda: browser.see(f"(found => found && (found.click(), true))({found})"))

    def text(place):
        return browser.see(f"document.querySelector('{place}')?.textContent ?? ''")

    # A collection has pages, follows its changes, and shows markup as text.
    markup = "<img src=x><b>bold</b>"
    fields = [{"name": f"{markup} {number}", "value": markup} for number in range(120)]
    http("POST", f"{at[1]}/collections/users/prefs?ttl=1h", json.dumps({"type": "hash", "put": fields}).encode())
    click("#list", "prefs")
    rows = "document.querySelectorAll('#elements tbody tr').length"
    eventually("the first page of a hash", lambda: browser.see(rows) == 100 and "hash of 120" in text("#list"))
    check(markup in text("#elements") and not text("#elements b"), "an element is not shown as text")
    browser.screenshots("collection")
    click("#detail", "Next")
    eventually("the second page of a hash", lambda: browser.see(rows) == 20)

    # Look at the history of a key.
    for word in [b'"first"', b'"second"']:
        http("PUT", f"{at[0]}/kv/log/door", word)
    click("#crumbs", "/")
    click("#list", "log/")
    click("#list", "door")
    eventually("two transactions", lambda: text("#history").count("full") == 2)
    # The page shows the author's name once the node has received a write from it.
    eventually("who wrote", lambda: (click("#list", "door"), time.sleep(0.3), "node1" in text("#history"))[-1])

    # A late write redraws the key, so repeat the click.
    def look_back():
        click("#history tr:last-child", "show value")
        time.sleep(0.3)
        return "first" in text("#detail pre")

    eventually("the value as it was", look_back)
    # Concurrent values are listed as a conflict.
    for word in [b'"socks"', b'"shoes"']:
        http("PUT", f"{at[1]}/kv/cart/anna", word)
    click("#conflicts", "cart/anna")
    eventually("both versions", lambda: text("#history").count("shown") == 2)
    check("2 concurrent values" in text("#conflicts"), "the conflict is not named")
    browser.screenshots("conflict")
    click("#values", "Keep this value")
    eventually("a single value", lambda: "socks" in text("#detail pre") or "shoes" in text("#detail pre"))
    eventually("no conflict", lambda: browser.see("document.getElementById('conflicts-card').hidden"))
    # Edit the value. A write by somebody else in the meantime is not lost.
    click("#detail", "Edit")
    http("PUT", f"{at[0]}/kv/cart/anna?ack=majority", b'"hat"')
    area = "document.querySelector('#detail textarea')"
    browser.see(f"{area}.value = '\\\"scarf\\\"'")
    click("#detail", "Save")
    eventually("a refused write", lambda: "changed this key meanwhile" in text("#failure"))
    click("#detail", "Cancel")
    # The address of the page leads back to the key.
    check(browser.see("location.hash") == "#key/cart/anna", "the address does not name the key")

    # An edit changes only what was typed: the byte order mark, line ends, media type and deadline stay.
    http("PUT", f"{at[0]}/kv/settings?ttl=1h", "\ufeffa\r\nb\nc\r\n".encode(), "text/plain")
    listed = lambda: json.loads(http("GET", f"{at[0]}/kv?prefix=settings"))["items"][0]
    before = listed()
    browser.see("location.hash = 'key/settings'")
    eventually("the value", lambda: text("#detail h3") == "settings")
    click("#detail", "Edit")
    browser.see(f"{area}.value = {area}.value.replace('c', 'new\\nc')")
    click("#detail", "Save")
    eventually("the new value", lambda: listed()["uuid"] != before["uuid"])
    check(http("GET", f"{at[0]}/kv/settings").decode() == "\ufeffa\r\nb\nnew\r\nc\r\n", "an edit changed other bytes")
    check(listed()["content_type"] == "text/plain", "an edit changed the media type")
    check(abs(listed().get("expires_at", 0) - before["expires_at"]) < PATIENCE * 1000, "an edit changed the deadline")

    # A write by somebody else changes neither the scroll position nor the focus.
    lines = "".join(json.dumps({"op": "put", "key": f"many/k{number:04}", "value": number}) + "\n" for number in range(450))
    http("POST", f"{at[0]}/batch", lines.encode(), "application/x-ndjson")
    click("#crumbs", "/")
    click("#list", "many/")
    count = "document.querySelectorAll('#list button').length"
    for length in [200, 400, 450]:
        eventually(f"{length} keys", lambda: browser.see(count) == length)
        browser.see("document.getElementById('more').click()")
    eventually("a key in the focus", lambda: browser.see(
        "[...document.querySelectorAll('#list button')].find(one => one.textContent === 'k0420')?.focus(), document.activeElement.textContent") == "k0420")
    http("PUT", f"{at[1]}/kv/many/new", b"1")
    eventually("a write in the listing", lambda: browser.see(count) == 451)
    check(browser.see("document.activeElement.textContent") == "k0420", "a write takes the focus away")
    # Numbers are shown as they were written. Long keys fit, and keys that end with a slash can be opened.
    long = "wide/" + "L" * 900
    http("PUT", f"{at[0]}/kv/{long}", b'{"n":12345678901234567890,"f":1.0}')
    http("PUT", f"{at[0]}/kv/wide/end/", b"1")
    http("PUT", f"{at[0]}/kv/wide/end/more", b"1")
    click("#crumbs", "/")
    click("#list", "wide/")
    click("#list", "LLLL")
    eventually("the number as it was written", lambda: '"n": 12345678901234567890,\n  "f": 1.0' in text("#detail pre"))
    check(browser.see("document.documentElement.scrollWidth <= innerWidth"), "a long key makes the page wide")
    click("#list", "end/")
    click("#list", "(this key)")
    eventually("the key that ends as a folder does", lambda: text("#detail h3") == "wide/end/")
    click("#crumbs", "wide/")
    click("#list", "LLLL")
    browser.call("Emulation.setDeviceMetricsOverride", width=360, height=740, deviceScaleFactor=1, mobile=True)
    width = browser.see("document.documentElement.scrollWidth")
    check(width <= 360, f"a screen of 360 pixels needs horizontal scrolling: {width}")
    browser.call("Emulation.clearDeviceMetricsOverride")
    colour = "getComputedStyle(document.body).backgroundColor"
    shown = []
    for scheme in ["light", "dark"]:
        browser.call("Emulation.setEmulatedMedia", features=[{"name": "prefers-color-scheme", "value": scheme}])
        shown.append(browser.see(colour))
    check(shown[0] != shown[1], f"light and dark look the same: {shown}")

    nodes[2].stop()
    eventually("the killed node down", lambda: any("node3" in text and "down" in text for text in browser.see(row)))
    check(any("node3" in text and "in sync" not in text for text in browser.see(row)), "a member that is down is shown as in sync")
    http("PUT", f"{at[0]}/kv/lag", b"1")
    eventually("the number of missing versions", lambda: any("node3" in text and "1 missing there" in text for text in browser.see(row)))
    check(browser.see("document.getElementById('verdict').className") == "warn", "a member is down, and the header is not amber")
    browser.screenshots("member-down")
    # Search for a prefix, with keys in their own script.
    http("PUT", f"{at[0]}/kv/gr%C3%B6%C3%9Fe/%C3%A4", b"1")
    browser.see("document.getElementById('search').value = 'grö'; document.getElementById('search').dispatchEvent(new Event('input'))")
    eventually("a key in its own script", lambda: "größe/" in text("#list"))
    errors = [line for line in browser.console if "412" not in line and "409" not in line]
    check(not errors, f"the console shows errors: {errors}")
    browser.console.clear()

    # Prove that this check can fail: plant an error in the page.
    browser.see("setTimeout(() => { throw new Error('planted'); }); 1")
    eventually("a planted error in the console", lambda: browser.see("1") and browser.console)


def use_with_tokens(node, folder, browser):
    """A user whose token permits too little can enter another one."""
    tokens, lines = {}, ""
    for name, more in [("cart", ["--scopes", "read", "--prefix", "cart/"]), ("all", ["--scopes", "read"])]:
        made = subprocess.run([node, "token", name] + more, capture_output=True, text=True, check=True)
        tokens[name], lines = made.stderr.strip(), lines + made.stdout
    with open(f"{folder}/tokens", "w") as file:
        file.write(lines)
    with Process(node, "serve", "--port", "28184", "--node-id", "guarded", "--data-dir", "guarded", "--tokens-file", "tokens",
                 "--log-level", "error", cwd=folder, errors=None):
        eventually("the guarded node", lambda: http("GET", "http://127.0.0.1:28184/readyz"))
        browser.call("Page.navigate", url="http://127.0.0.1:28184/ui")
        told = "document.getElementById('verdict')?.textContent"
        for word, token, state in [("requires a token", None, "no-token"), ("keys under cart/", tokens["cart"], "limited-token"), ("Healthy", tokens["all"], "token")]:
            if token:
                browser.see(f"document.getElementById('token').value = '{token}'; document.querySelector('#login button').click()")
            eventually(f"{word} of a guarded node", lambda: word in (browser.see(told) or "") and
                       browser.see("document.getElementById('login')?.hidden") == (state == "token"))
            browser.screenshots(state)
    eventually("an unreachable node", lambda: "does not answer" in browser.see(told))
    browser.screenshots("unreachable")


def use_large_store(node, folder, browser):
    """A conflict shows although the first page of the search is empty. A refused connection gets no form for a token."""
    with Process(node, "serve", "--port", "28185", "--node-id", "large", "--data-dir", "large", "--policies", "z/=siblings",
                 "--log-level", "error", cwd=folder, errors=None):
        eventually("the large node", lambda: http("GET", "http://127.0.0.1:28185/readyz"))
        rows = "".join(f"k/{number},1\n" for number in range(10_100))
        subprocess.run([node, "--node", "127.0.0.1:28185", "import", "-"], input=f"key,value\n{rows}z/last,1\nz/last,2\n", text=True,
                       capture_output=True, check=True)
        browser.call("Page.navigate", url="http://127.0.0.1:28185/ui")
        eventually("the last conflict", lambda: "z/last" in (browser.see("document.getElementById('conflicts')?.textContent") or ""))
        browser.call("Page.navigate", url="http://unknown.localhost:28185/ui")
        eventually("the refusal", lambda: "cannot use the node" in (browser.see("document.getElementById('verdict')?.textContent") or ""))
        assert browser.see("document.getElementById('login').hidden")


def main():
    node, pictures = os.path.realpath(sys.argv[1]), os.path.realpath(sys.argv[2]) if len(sys.argv) > 2 else None
    binary = shutil.which("chromium") or shutil.which("chromium-browser") or shutil.which("google-chrome")
    if not binary:
        raise SystemExit("the page test needs Chromium (Debian: apt-get install chromium)")
    with tempfile.TemporaryDirectory(ignore_cleanup_errors=True) as folder:
        nodes = [start(node, folder, number) for number in range(3)]
        browser = None
        try:
            first = f"http://127.0.0.1:{PORTS[0]}"
            eventually("a node", lambda: http("GET", f"{first}/readyz"))
            for name in ["john", "mary", "old/anna"]:
                http("PUT", f"{first}/kv/users/{name}", json.dumps({"name": name, "likes": ["Socks"]}).encode())
            http("PUT", f"{first}/kv/home/room/closet/socks", b'"red"')
            browser = Browser(binary, folder, f"{first}/ui", pictures)
            use(browser, nodes)
            use_with_tokens(node, folder, browser)
            use_large_store(node, folder, browser)
        finally:
            for process in nodes + ([browser.process] if browser else []):
                process.stop()
    print("/ui works: live changes, keyboard, history, conflicts, members, narrow screen, dark theme, tokens")


main()
