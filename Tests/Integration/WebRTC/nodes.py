"""Real nodes and hubs in a temporary folder."""

import contextlib
import json
import pathlib
import subprocess
import tempfile
import time
import unittest

from processes import TIMEOUT, Process, program, until


class NodeTest(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.nodes = {}

    def mesh(self, *words, status=0, **options):
        """Runs a command, checks its exit status and returns its output."""
        result = subprocess.run(
            [program("mesh"), *words],
            cwd=self.folder,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            timeout=TIMEOUT,
            **options,
        )
        if status is not None:
            self.assertEqual(result.returncode, status, f"mesh {' '.join(words)[:200]}: {result.stdout}{self.logs()}")
        return result.stdout.strip()

    def retry(self, *words, **options):
        """Repeats a command that fails while the nodes have no leader, and returns its output."""
        deadline = time.monotonic() + TIMEOUT
        while time.monotonic() < deadline:
            with contextlib.suppress(AssertionError):
                return self.mesh(*words, **options)
            time.sleep(0.2)
        return self.mesh(*words, **options)

    def logs(self):
        return "".join(f"\n{name}: {line}" for name, node in self.nodes.items() for line in node.lines[-25:])

    def hub(self, *options, host="127.0.0.1", scheme="http", prefix=()):
        """Starts a hub, and returns it with its link."""
        command = [*prefix, program("mesh-hub"), "--listen", f"{host}:3000", "--url", f"{scheme}://{host}:3000"]
        hub = Process(self, *command, *options, cwd=self.folder)
        return hub, next(word for word in hub.line("#room=").split() if "#room=" in word)

    def start(self, name, *options, prefix=()):
        command = [*prefix, program("mesh"), "node", "run", name, "--segment", "65536", "--log", "transport=info"]
        self.nodes[name] = Process(self, *command, *options, cwd=self.folder)
        self.nodes[name].line(" runs in ")

    def transports(self, name):
        """How a node is linked with each of its members."""
        peers = json.loads(self.mesh("peers", name, "--json"))["peers"]
        return sorted(peer.get("transport", "tcp") for peer in peers if peer["connection"] == "connected")

    def eventually(self, condition):
        return until(condition, self.logs, pause=0.2)

    def doctor(self, name, part):
        """Waits until the doctor's findings contain a text, and returns them."""
        said = []

        def ask():
            said[:] = [self.mesh("doctor", name, status=None)]
            return part in said[0]

        until(ask, lambda: f"{part}: {said[0]}{self.logs()}", pause=0.5)
        return said[0]


class NoTCPTest(NodeTest):
    def setUp(self):
        super().setUp()
        # Only the hub is reachable by TCP.
        rules = "table inet test { chain input { type filter hook input priority 0; "
        rules += "tcp flags == syn tcp dport != 3000 reject with tcp reset; }; }"
        subprocess.run(["nft", rules], check=True)
        self.addCleanup(self.allow_tcp)

    def allow_tcp(self):
        subprocess.run(["nft", "flush ruleset"], check=True)
