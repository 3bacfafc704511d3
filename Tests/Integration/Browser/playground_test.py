"""The playground, served by the command, in a real browser. MESH_BROWSER=all runs every scenario instead of one of each kind."""

import atexit
import glob
import http.client
import json
import os
import re
import socket
import subprocess
import tempfile

from browser import ROOT, mesh, mesh_path

# One of each kind, and what takes an unusual way: a table, a broken promise that is expected, a node that starts late.
SAMPLE = [
    "broadcast/ring.mesh", "gossip/expiry.mesh", "membership/phi-accrual.mesh", "mesh/leader-cut-off.mesh", "raft/late-joiner.mesh",
    "raft/flapping-link.mesh", "swim/refutation.mesh",
]
RAFT = "raft/leader-cut-off.mesh"

_server = None


def address():
    """Where the playground is served, built anew when a source is newer; it ends with the tests."""
    global _server
    if _server is None:
        subprocess.run([os.path.join(ROOT, "scripts", "build", "build-playground")], check=True)
        process = subprocess.Popen([mesh_path(), "playground", "--port", "0"], cwd=ROOT, stdout=subprocess.PIPE, text=True)
        atexit.register(process.kill)
        _server = process.stdout.readline().split()[0]
    return _server


def begin(browser, path=RAFT, seed=1, fresh=True):
    """Opens a scenario and waits until its run stands at the beginning."""
    target = f"{address()}#scenario={path}@{seed}"
    if fresh:
        browser.open("about:blank")
        browser.open(target)
    else:
        browser.run("document.getElementById('digest').textContent = ''; location.href = arguments[0]", target)
    browser.wait("document.getElementById('digest').textContent.length === 16", 30)


def finish(browser, seconds=120):
    """Runs to the end at once and gives (verdict, digest, events)."""
    browser.click("#end")
    return browser.wait(
        "document.getElementById('verdict').dataset.verdict && [document.getElementById('verdict').textContent, "
        "document.getElementById('digest').textContent, document.getElementById('events').textContent]", seconds)


def text(browser):
    return browser.run("return document.querySelector('textarea').value")


def write(browser, text):
    """Writes a text into the editor as somebody who pastes it."""
    browser.run("const input = document.querySelector('textarea'); input.value = arguments[0]; input.dispatchEvent(new Event('input'))", text)


def natively(path, *options):
    """What the command makes of a file: (verdict, digest, events) of each run."""
    lines = [json.loads(line) for line in mesh("replay", path, "--json", *options, check=False).splitlines()]
    return [[line["verdict"], line["digest"], f"{line['events']:,} events"] for line in lines if "seed" in line]


def run_until_leader(browser, other_than=None):
    """Plays until somebody leads who did not before, and gives its number."""
    browser.run("const speed = document.getElementById('speed'); speed.value = '1'; speed.dispatchEvent(new Event('change'))")
    leader = "document.querySelector('.node.leader" + (f":not([data-node=\"{other_than}\"])" if other_than else "") + "')?.dataset.node"
    while True:
        browser.click("#play")
        browser.wait(leader, 30)
        browser.click("#play")
        browser.wait("document.getElementById('play').title.startsWith('Run')")
        # It may have lost its office before the run stood still.
        found = browser.run(f"return {leader}")
        if found:
            return found


def test_loads(browser):
    """the page loads without a complaint, and says nothing to anybody else"""
    begin(browser)
    assert browser.errors() == [], browser.errors()
    hosts = set(browser.run("return performance.getEntriesByType('resource').map((entry) => new URL(entry.name).host)"))
    assert hosts == {address().split("/")[2]}, hosts
    run_until_leader(browser)
    browser.shot("playground")


def test_same_digests(browser):
    """scenarios end with the verdict, the digest and the events of the command"""
    root = os.path.join(ROOT, "scenarios")
    paths = sorted(os.path.relpath(path, root) for path in glob.glob(root + "/**/*.mesh", recursive=True))
    paths = [path for path in paths if path.split("/")[0] not in ("journal", "overlay", "dht", "vault", "bft")]
    if os.environ.get("MESH_BROWSER") != "all":
        paths = SAMPLE
    begin(browser)
    count = 0
    for path in paths:
        begin(browser, path, fresh=False)
        expected = natively(f"scenarios/{path}", "--seed", "1")
        for cell, run in enumerate(expected):
            if cell > 0:
                browser.run("document.getElementById('verdict').dataset.verdict = ''")
                browser.run("const cell = document.getElementById('cell'); cell.value = arguments[0]; cell.dispatchEvent(new Event('change'))", cell)
            found = finish(browser)
            assert found == run, f"{path}, cell {cell}: the page has {found}, the command {run}"
            count += 1
    print(f"        {count} runs of {len(paths)} scenarios")


def test_typo(browser):
    """a typo is marked where it stands, with the word that was meant, and a click puts it right"""
    begin(browser)
    good = text(browser)
    write(browser, good.replace("\ncluster", "\n\nclutser"))
    browser.wait("document.querySelector('.mistake.begins')")
    # The first mistake is that there is no cluster.
    marked = browser.run("return [...document.querySelectorAll('.mistake')].at(-1).textContent")
    assert marked == "clutser", marked
    line = good.split("\ncluster")[0].count("\n") + 3
    place = browser.run(
        "const mark = [...document.querySelectorAll('.mistake')].at(-1).getBoundingClientRect(), sheet = document.querySelector('.sheet').getBoundingClientRect();"
        "return [Math.round((mark.top - sheet.top - 12) / 19) + 1, Math.round(mark.left - sheet.left)]")
    assert place == [line, 16], (place, line)
    assert browser.run("return [...document.querySelectorAll('.place')].at(-1).textContent") == f"{line}:1"
    browser.shot("playground-typo")
    browser.click(".repair")
    browser.wait("!document.querySelector('.mistake')")
    assert "\n\ncluster" in text(browser)


def test_crash_and_replay(browser):
    """a click on the leader crashes it, another one is elected, and the saved text replays natively to the same digest"""
    begin(browser, seed=3)
    before = text(browser)
    leader = run_until_leader(browser)
    browser.click(".node.leader")
    browser.wait("document.querySelector('.menu .facts li')")
    browser.shot("playground-menu")
    browser.click(".menu .deed")
    browser.wait("document.querySelector('.row.added')")
    added = [line for line in text(browser).split("\n") if line not in before.split("\n")]
    assert len(added) == 1 and re.fullmatch(rf" +at [\d.]+m?s crash n{leader}", added[0]), added
    assert run_until_leader(browser, other_than=leader) != leader
    browser.drag("#ring", (40, 170), (browser.element("#ring").size["width"] - 40, 170))
    browser.wait("/ partition \\{| cut n/.test(document.querySelector('textarea').value)")
    browser.shot("playground-partition")
    verdict = finish(browser)
    browser.shot("playground-end")
    saved = browser.run("return import('./playground/files.js').then(({ withSeed }) => withSeed(document.querySelector('textarea').value, '3'))")
    with tempfile.NamedTemporaryFile("w", suffix=".mesh") as file:
        file.write(saved)
        file.flush()
        assert natively(file.name) == [verdict], (natively(file.name), verdict)


def test_back(browser):
    """going back and on again gives the same run"""
    begin(browser)
    verdict = finish(browser)
    for part in (300, 700, 100):
        browser.run("const seek = document.getElementById('seek'); seek.value = arguments[0]; seek.dispatchEvent(new Event('input'))", part)
        browser.wait("!document.getElementById('verdict').dataset.verdict")
    browser.click("#back")
    browser.click("#step")
    assert finish(browser) == verdict


def test_share(browser):
    """a shared link gives the same text, seed and digest in a new window"""
    begin(browser, seed=5)
    write(browser, text(browser).replace('scenario "', 'scenario "Größe 🙂 '))
    browser.wait("document.title.startsWith('Größe')")
    browser.click("#share")
    link = browser.wait("location.hash.startsWith('#run=') && location.href")
    first = (text(browser), "5", finish(browser))
    browser.driver.switch_to.new_window("window")
    browser.open(link)
    browser.wait("document.getElementById('digest').textContent.length === 16", 30)
    second = (text(browser), browser.run("return document.getElementById('seed').value"), finish(browser))
    browser.driver.close()
    browser.driver.switch_to.window(browser.driver.window_handles[0])
    assert first == second, (first, second)
    browser.open("about:blank")
    browser.open(link[:-20])
    browser.wait("document.getElementById('say').textContent.includes('damaged')")


def test_no_injection(browser):
    """markup in a title, a name and a comment is text"""
    begin(browser)
    evil = '</script><img src=x onerror="window.caught=1"><script>window.caught=1</script>'
    quoted = evil.replace('"', '\\"')
    write(browser, f'scenario "{quoted}" # {evil}\nabout "{quoted}"\nduration 2s\ncluster\n  nodes 3\n  run raft, gossip\n'
                   f'timeline\n  at 1s set "{quoted}" = "{quoted}" on n1\n  at 1s propose "{quoted}" on n1\n')
    browser.wait("document.title.startsWith('</script>')")
    finish(browser)
    browser.click("button.node")
    browser.wait("document.querySelector('.menu .facts li')")
    assert browser.run("return window.caught ?? document.querySelectorAll('img').length") == 0
    assert browser.errors() == [], browser.errors()


def test_server(browser):
    """the server gives the files of its folder and nothing else"""
    host = address().split("/")[2].replace("localhost", "127.0.0.1")
    port = int(host.split(":")[1])

    def ask(line):
        with socket.create_connection(("127.0.0.1", port)) as connection:
            connection.sendall(f"{line} HTTP/1.1\r\nHost: {host}\r\n\r\n".encode())
            return connection.makefile("rb").read()

    wasm = ask("HEAD /mesh.wasm")
    assert wasm.startswith(b"HTTP/1.1 200") and b"application/wasm" in wasm and wasm.endswith(b"\r\n\r\n")
    assert b"text/html" in ask("GET /") and b"text/javascript" in ask("GET /playground/main.js?x")
    for path in ("/../Package.swift", "/%2e%2e/%2e%2e/Package.swift", "/..%2f..%2fPackage.swift", "//etc/passwd", "/playground", "/a%00", "x"):
        assert ask(f"GET {path}").startswith(b"HTTP/1.1 404"), path
    assert ask("POST /").startswith(b"HTTP/1.1 405") and ask("nonsense").startswith(b"HTTP/1.1 400")
    connection = http.client.HTTPConnection("127.0.0.1", port)
    connection.request("GET", "/scenarios.json")
    assert len(json.load(connection.getresponse())) > 100
    taken = subprocess.run([mesh_path(), "playground", "--port", str(port)], cwd=ROOT, capture_output=True, text=True)
    assert taken.returncode == 2 and "--port 0" in taken.stderr, taken


def test_own_protocol(browser):
    """a program with a protocol of its own serves the page as well, and simulates itself"""
    program = os.path.join(os.path.dirname(mesh_path()), "examples")
    if not os.path.exists(program):
        subprocess.run(["swift", "build", "--product", "examples", *(["-c", "release"] if "release" in mesh_path() else [])], cwd=ROOT, check=True)
    path = "Examples/leased-lock/cured.mesh"

    def serve(port):
        process = subprocess.Popen([program, "playground", path, "--port", str(port)], cwd=ROOT, stdout=subprocess.PIPE, text=True)
        atexit.register(process.kill)
        return process, process.stdout.readline().split()[0]

    process, home = serve(0)
    browser.open(home)
    browser.wait("document.getElementById('digest').textContent.length === 16", 30)
    write(browser, text(browser).replace("leased-lock fencing", "leased-lock fencin"))
    browser.wait("document.querySelector('.repair')?.textContent.includes('fencing')")
    browser.click(".repair")
    browser.wait("!document.body.classList.contains('mistaken')")
    browser.run("const seek = document.getElementById('seek'); seek.value = 100; seek.dispatchEvent(new Event('input'))")
    browser.wait("document.getElementById('time').textContent.startsWith('0.5')")
    browser.wait("document.getElementById('diagram').textContent.includes('7 nodes')")
    browser.click("button.node[data-node='1']")
    browser.wait("document.querySelector('.menu .facts li')")
    browser.shot("playground-own")
    browser.click(".menu .deed")
    browser.wait("document.querySelector('.node.crashed') && document.querySelector('.row.added')")
    verdict = finish(browser)
    assert browser.errors() == [], browser.errors()
    # The command may be built and started anew while the page is open.
    process.kill()
    process.wait()
    serve(home.split(":")[2].strip("/"))
    browser.click("#back")
    browser.click("#step")
    assert finish(browser) == verdict
    with tempfile.NamedTemporaryFile("w", suffix=".mesh") as file:
        file.write(text(browser))
        file.flush()
        done = subprocess.run([program, "replay", file.name, "--seed", "1", "--json"], capture_output=True, text=True)
        line = json.loads(done.stdout.splitlines()[0])
        assert verdict == [line["verdict"], line["digest"], f"{line['events']:,} events"], (line, verdict)
