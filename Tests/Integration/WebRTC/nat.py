"""The table of NATs: two hosts, each behind a router, and coturn and a hub between the routers.

The test's own namespace is the left host. The other four exist only while a process holds them open.
"""

import subprocess
import sys
import time

import chromium
import test_channels
from nodes import NodeTest
from processes import Process, until

SERVER, SECOND_SERVER = "198.51.100.1", "203.0.113.1"
STUN = f"stun:{SERVER}:3478"
TURN = f"turn:user:secret@{SERVER}:3478"

# What a router does to the packets that leave it.
PLAIN = {"translation": "masquerade", "filter": ""}
SYMMETRIC = {"translation": "masquerade fully-random", "filter": ""}
NO_UDP = {"translation": "masquerade", "filter": "meta l4proto udp drop;"}

# Without the rule for input, an early check would take the port that the host behind the router is about to use.
RULES = """table ip router {{
    chain out {{ type nat hook postrouting priority 100; oifname "wan" {translation}; }}
    chain input {{ type filter hook input priority 0; iifname "wan" drop; }}
    chain forward {{ type filter hook forward priority 0; {filter} iifname "wan" ct state new drop; }}
}}"""


class Namespace:
    def __init__(self, test=None):
        self.pid, self.prefix = None, []
        if test:
            holder = Process(test, "unshare", "--net", "sh", "-c", "echo ready; exec cat")
            holder.line("ready")
            self.pid = holder.process.pid
            self.prefix = ["nsenter", "--target", str(self.pid), "--net"]
            self.run("ip link set lo up; echo 1 >/proc/sys/net/ipv4/ip_forward")

    def run(self, script, **options):
        subprocess.run([*self.prefix, "sh", "-ec", script], check=True, text=True, **options)

    def connect(self, name, network, gateway, gateway_name):
        """Joins this namespace, as NETWORK.2, to its gateway, NETWORK.1."""
        self.run(f"ip link add {name} type veth peer name {gateway_name} netns {gateway.pid}")
        for side, interface, number in ((gateway, gateway_name, 1), (self, name, 2)):
            side.run(f"ip link set {interface} addrgenmode none up")
            side.run(f"ip address add {network}.{number}/24 dev {interface}")
        self.run(f"ip route replace default via {network}.1")


class NATTests(NodeTest):
    @classmethod
    def setUpClass(cls):
        Namespace().run("ip link delete eth0")

    def build(self, left, right):
        here, self.right, self.internet = Namespace(), Namespace(self), Namespace(self)
        sides = [(here, left, "10.1.0", "198.51.100"), (self.right, right, "10.2.0", "203.0.113")]
        for index, (host, kind, private, public) in enumerate(sides):
            router = Namespace(self)
            router.connect("wan", public, self.internet, f"port{index}")
            host.connect("eth0", private, router, "lan")
            router.run("nft -f -", input=RULES.format(**kind))
        # Packets for private addresses must vanish: coturn ends an allocation when it cannot send one.
        self.internet.run("ip route add default via 203.0.113.254")
        self.addCleanup(here.run, "ip link delete eth0")
        options = f"""-n --listening-ip {SERVER} --listening-ip {SECOND_SERVER} --relay-ip {SERVER} --no-tls --no-dtls
            --no-cli --lt-cred-mech --user user:secret --realm test --log-file stdout --relay-threads 1
            --pidfile {self.folder}/turn.pid --db {self.folder}/turn.db"""
        Process(self, *self.internet.prefix, "turnserver", *options.split())
        listing = [*self.internet.prefix, "ss", "-Huln"]
        until(lambda: f"{SERVER}:3478" in subprocess.run(listing, capture_output=True, text=True).stdout)

    def start_nodes(self, servers):
        _, link = self.hub(host=SERVER, prefix=self.internet.prefix)
        self.mesh("init", "a", "b")
        self.start("a", "--room", link, "--ice-servers", servers)
        self.start("b", "--room", link, "--ice-servers", servers, prefix=self.right.prefix)

    def check_link(self, server, path):
        """Links two nodes, and then Chromium with a native connection."""
        self.start_nodes(server)
        start = time.monotonic()
        self.eventually(lambda: self.transports("a") == ["webrtc"])
        print(f"{path} after {time.monotonic() - start:.1f} s", end=" ", file=sys.stderr)
        self.mesh("propose", "a", "put", "colour", "blue")
        self.assertEqual(self.mesh("propose", "b", "get", "colour"), "blue")
        self.assertIn(f"WebRTC, {path}", self.mesh("doctor", "b"))
        for node in self.nodes.values():
            node.kill()

        echo = test_channels.Echo(self, "offer", server, prefix=self.right.prefix)
        browser = chromium.start(self.addCleanup)
        servers = [{"urls": server.replace("user:secret@", ""), "username": "user", "credential": "secret"}]
        kind = "relay" if path == "relayed" else "srflx"
        echo.take(chromium.run(browser, test_channels.CREATE, echo.description(), servers, kind))
        self.assertEqual(chromium.run(browser, test_channels.EXCHANGE, None, 20), [22, 1])
        self.assertEqual([line for line in echo.lines if line.startswith("route")][-1], f"route {path}")

    def test_plain_nats_with_stun_link_directly(self):
        self.build(PLAIN, PLAIN)
        self.check_link(STUN, "direct")

    def test_one_symmetric_nat_with_turn_is_relayed(self):
        self.build(PLAIN, SYMMETRIC)
        self.check_link(TURN, "relayed")

    def test_two_symmetric_nats_with_turn_are_relayed(self):
        self.build(SYMMETRIC, SYMMETRIC)
        self.check_link(TURN, "relayed")

    def test_without_udp_turn_over_tcp_relays(self):
        self.build(NO_UDP, NO_UDP)
        self.check_link(TURN + "?transport=tcp", "relayed")

    def test_the_hub_supplies_the_server(self):
        self.build(PLAIN, PLAIN)
        _, link = self.hub("--ice", STUN, host=SERVER, prefix=self.internet.prefix)
        self.mesh("init", "a", "b")
        self.start("a", "--room", link)
        self.start("b", "--room", link, prefix=self.right.prefix)
        self.assertIn("sees this node at 198.51.100.2:", self.doctor("a", "WebRTC, direct"))

    def test_a_symmetric_nat_with_stun_has_no_link_and_the_doctor_says_why(self):
        self.build(SYMMETRIC, PLAIN)
        self.start_nodes(f"{STUN},stun:{SECOND_SERVER}")
        self.assertIn("NAT: symmetric", self.doctor("a", "a symmetric NAT or a firewall needs a TURN server"))
        self.assertNotIn("NAT: symmetric", self.mesh("doctor", "b", status=1))
        self.assertEqual(self.transports("a"), [])

    def test_the_doctor_tells_wrong_credentials_from_blocked_udp(self):
        self.build(PLAIN, NO_UDP)
        self.start_nodes(TURN.replace("secret", "wrong"))
        self.assertIn("answers, but allocates no address", self.mesh("doctor", "a", status=1))
        self.assertIn("whether a firewall blocks UDP", self.mesh("doctor", "b", status=1))
