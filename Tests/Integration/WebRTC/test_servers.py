"""Generated hubs, STUN servers and TURN servers, whose names and addresses work or fail in every way.

Two nodes must link in time whatever their STUN and TURN servers do, because they need none, and a failing server
must not cost them the relay of a working one. With hubs, they must use the first one that has a working address, or
name one that has failed.

A seed is one network, in namespaces of its own, with its own name server. MESH_SERVER_SEEDS=FIRST..LAST chooses the
seeds.
"""

import base64
import concurrent.futures
import contextlib
import dataclasses
import hmac
import os
import pathlib
import random
import shutil
import socket
import struct
import subprocess
import sys
import threading
import time
import unittest

from nodes import NodeTest
from processes import Process, program, until

ISOLATE = ["unshare", "--map-root-user", "--net", "--mount"]
# The seconds that each failing hub may cost, and those for a link; the manual gives an attempt 15 s.
HUB_BOUND, LINK_BOUND = 11, 15
SECRET = "s" * 32
OWN = ["192.0.2.1", "2001:db8::1"]
# What the firewall does with the packets for an address.
VERDICTS = {"working": "accept", "refusing": "reject", "silent": "drop"}
# The name server's codes for a name without addresses (RFC 1035, 4.1.1).
CODES = {"empty": 0, "failing": 2, "unknown": 3, "refused": 5, "unanswered": None}


@dataclasses.dataclass
class Host:
    text: str
    # The state of each address.
    addresses: dict
    # Why a name has no addresses.
    failure: str | None = None

    @property
    def works(self):
        return "working" in self.addresses.values()


class Plan:
    def __init__(self, seed):
        self.draw = draw = random.Random(seed)
        self.has_relay = False
        self.hosts, self.numbers = [], iter(range(2, 255))
        self.hubs = [self.host() for _ in range(draw.choice([0, 0, 0, 1, 1, 2, 3]))]
        self.servers = [self.server() for _ in range(draw.randint(0 if self.hubs else 1, 4))]
        self.recommended = [url for url in self.servers if self.hubs and draw.random() < 0.5]
        self.users = draw.choice(["a", "b", "ab"])

    def address(self):
        prefix = self.draw.choice(["198.51.100.", "198.51.100.", "2001:db8:1::"])
        return f"{prefix}{next(self.numbers)}", self.draw.choice([*VERDICTS, "working", "silent", "without a route"])

    def host(self):
        draw, number = self.draw, next(self.numbers)
        name = draw.choice([f"host{number}.test", f"Host-{number}.Test.", f"host{number}", f"{number}.0.test"])
        kind = draw.random()
        if kind < 0.2:
            address, state = self.address()
            host = Host(f"[{address}]" if ":" in address else address, {address: state})
        elif kind < 0.45:
            # An outage tends to hit many addresses in the same way.
            addresses = [self.address() for _ in range(draw.randint(2, 8))]
            states = [addresses[0][1]] * (len(addresses) - 1) + ["working"]
            host = Host(name, {address: state for (address, _), state in zip(addresses, states, strict=True)})
        elif kind < 0.7:
            host = Host(name, dict(self.address() for _ in range(draw.randint(1, 5))))
        else:
            # A mistyped address is a name too.
            slip = draw.choice([f"198.51.100.{number + 256}", f"198.51.100.{number}.1"])
            host = Host(draw.choice([name, name, name, slip]), {}, draw.choice(list(CODES)))
        self.hosts.append(host)
        return host

    def server(self):
        form = self.draw.choice(["stun:{}", "stun:{}", "turn:{}", "turn:{}?transport=tcp"])
        host = self.host()
        self.has_relay |= "turn" in form and set(host.addresses.values()) == {"working"}
        return form.format(host.text + self.draw.choice(["", ":3478"]))

    def __str__(self):
        lines = [f"hubs: {[hub.text for hub in self.hubs]}", f"servers of {self.users}: {self.servers}"]
        lines += [f"of those, from the hub: {self.recommended}"]
        return "\n".join(lines + [f"  {host.text}: {host.failure or host.addresses}" for host in self.hosts])


def serve_names(listener, hosts):
    while True:
        query, client = listener.recvfrom(512)
        labels, end = [], 12
        while query[end]:
            labels.append(query[end + 1 : end + 1 + query[end]].decode().lower())
            end += 1 + query[end]
        host = next((h for h in hosts if h.text.lower().rstrip(".") == ".".join(labels)), Host("", {}, "unknown"))
        kind = int.from_bytes(query[end + 1 : end + 3])
        family = {1: socket.AF_INET, 28: socket.AF_INET6}.get(kind)
        found = [socket.inet_pton(family, a) for a in host.addresses if (":" in a) == (kind == 28)]
        records = b"".join(struct.pack(">HHHIH", 0xC00C, kind, 1, 0, len(data)) + data for data in found)
        if (code := CODES.get(host.failure, 0)) is not None:
            head = query[:2] + struct.pack(">5H", 0x8180 | code, 1, len(found), 0, 0)
            listener.sendto(head + query[12 : end + 5] + records, client)


class Network(NodeTest):
    """One seed. It changes the firewall and the files of the resolver, so only `run_inside` creates it."""

    def build(self, plan):
        states = {address: state for host in plan.hosts for address, state in host.addresses.items()}
        states = dict.fromkeys(OWN, "working") | {a: state for a, state in states.items() if state in VERDICTS}
        script, rules = ["ip link set lo up"], ""
        for address, state in states.items():
            script.append(f"ip address add {address} dev lo" + " nodad" * (":" in address))
            # The answers to refused packets must pass, whichever address they go to.
            rules += f"ip{'6' * (':' in address)} daddr {address} th dport {{ 3000, 3478 }} {VERDICTS[state]}; "
        script.append(f"nft 'table inet test {{ chain input {{ type filter hook input priority 0; {rules}}}; }}'")
        for name, text in {"nsswitch.conf": "hosts: dns\n", "resolv.conf": "nameserver 127.0.0.1\nsearch .\n"}.items():
            (self.folder / name).write_text(text)
            script.append(f"mount --bind {name} /etc/{name}")
        # The machine's cache of names would ask its own name servers.
        script.append("[ ! -d /run/nscd ] || mount -t tmpfs none /run/nscd")
        subprocess.run(["sh", "-ec", "\n".join(script)], check=True, cwd=self.folder)
        listener = socket.socket(type=socket.SOCK_DGRAM)
        listener.bind(("127.0.0.1", 53))
        threading.Thread(target=serve_names, args=(listener, plan.hosts), daemon=True).start()

        if plan.servers:
            options = f"""-n --relay-ip {OWN[0]} --no-tls --no-dtls --no-cli --use-auth-secret --realm test
                --static-auth-secret {SECRET} --log-file stdout --relay-threads 0 --pidfile turn.pid --db turn.db"""
            listening = [f"--listening-ip={address}" for address, state in states.items() if state == "working"]
            turn = Process(self, "turnserver", *options.split(), *listening, cwd=self.folder)
            until(lambda: is_listening(OWN[0], 3478), lambda: turn.lines)
        if plan.hubs:
            (self.folder / "secret").write_text(SECRET)
            options = ["--turn-secret-file", "secret", *(word for url in plan.recommended for word in ("--ice", url))]
            Process(self, program("mesh-hub"), "--listen", "[::]:3000", *options, cwd=self.folder).line("#room=")

    def check(self, plan):
        self.build(plan)
        user = f"{int(time.time()) + 3_600}:test"
        password = base64.b64encode(hmac.digest(SECRET.encode(), user.encode(), "sha1")).decode()
        own = [url.replace("turn:", f"turn:{user}:{password}@") for url in plan.servers if url not in plan.recommended]
        link = "http://localhost/#room=test&secret=" + "5" * 64
        link += "".join(f"&hub=ws://{hub.text}:3000" for hub in plan.hubs)
        options = [
            "--room",
            link,
            "--signalling",
            "hub" if plan.hubs else "manual",
            "--webrtc-addresses",
            ",".join(OWN),
        ]
        self.mesh("init", "a", "b")
        for name in "ab":
            self.start(name, *options, *["--ice-servers", ",".join(own)] * (bool(own) and name in plan.users))

        def expect(what, texts, bound):
            def is_logged(node):
                return any(text in line for line in node.lines for text in texts)

            until(lambda: all(map(is_logged, self.nodes.values())), lambda: what + self.logs(), bound, pause=0.1)

        if not plan.hubs:
            signal = self.mesh("keys", "b")
            for name in "aba":
                start = time.monotonic()
                signal = self.mesh("signal", name, signal)
                self.assertLess(time.monotonic() - start, LINK_BOUND, "a signal is late")
                if signal.startswith("mesh-") and name in plan.users and plan.has_relay:
                    text = signal.rpartition("-")[2]
                    self.assertIn(b"typ relay", base64.b32decode(text + "=" * (-len(text) % 8), casefold=True))
        elif working := [hub for hub in plan.hubs if hub.works]:
            bound = HUB_BOUND * (plan.hubs.index(working[0]) + 1)
            expect("the first working hub is reached", [f"connected to the hub ws://{working[0].text}:"], bound)
        else:
            names = [f"no connection to the hub ws://{hub.text}:" for hub in plan.hubs]
            return expect("a failing hub is named", names, HUB_BOUND + LINK_BOUND)
        expect("the nodes link", ["has entered the room"], LINK_BOUND)


def is_listening(*address):
    with contextlib.suppress(OSError), socket.create_connection(address):
        return True
    return False


def run_inside(seed):
    network = Network()
    try:
        network.setUp()
        network.check(Plan(seed))
    except AssertionError as error:
        sys.exit(str(error))
    finally:
        network.doCleanups()


class GeneratedTests(unittest.TestCase):
    def test_nodes_link_or_name_the_failing_hub_whatever_names_and_servers_do(self):
        if not shutil.which("unshare") or subprocess.run([*ISOLATE, "true"], capture_output=True).returncode:
            self.skipTest("this user may not create network and mount namespaces")

        def run(seed):
            command = [*ISOLATE, sys.executable, "-Bc", f"import test_servers; test_servers.run_inside({seed})"]
            return subprocess.run(command, cwd=pathlib.Path(__file__).parent, capture_output=True, text=True)

        ends = os.environ.get("MESH_SERVER_SEEDS", "15..32").split("..")
        seeds = range(int(ends[0]), int(ends[-1]) + 1)
        # The networks mostly wait, so several run at once.
        with concurrent.futures.ThreadPoolExecutor(9) as pool:
            for seed, result in zip(seeds, pool.map(run, seeds), strict=True):
                with self.subTest(seed=seed):
                    self.assertFalse(result.returncode, f"{result.stderr}{Plan(seed)}")
