"""Native nodes that TCP does not connect, linked by WebRTC."""

import json
import os
import pathlib
import re
import subprocess

from nodes import NodeTest, NoTCPTest

LINK = "http://127.0.0.1:3000/#room=test&secret=" + "5" * 64
MANUAL = ("--room", LINK, "--signalling", "manual")


class LinkTests(NoTCPTest):
    def test_a_cluster_runs_over_webrtc_and_outlives_its_hub(self):
        hub, link = self.hub()
        self.mesh("init", "a", "b")
        with open(self.folder / "b/settings", "a") as settings:
            settings.write(f"room {link} # a comment\n")
        self.start("a", "--room", link)
        self.start("b")
        self.eventually(lambda: self.transports("a") == self.transports("b") == ["webrtc"])
        self.doctor("a", "WebRTC, direct")

        hub.kill()
        self.doctor("a", "no connection to the hub")
        # More than the window of a tunnel.
        value = os.urandom(800_000).hex()
        self.retry("propose", "a", "put", "large", input=value)
        self.assertEqual(self.retry("propose", "b", "get", "large"), value)

    def test_an_offer_and_an_answer_link_two_nodes_without_a_hub(self):
        self.mesh("init", "a", "b")
        self.start("a", *MANUAL, "--webrtc-ports", "50000-50009")
        self.start("b", *MANUAL)
        self.doctor("a", "it is not in the room")
        abandoned = self.mesh("signal", "a", self.mesh("keys", "b"))
        offer = self.mesh("signal", "a", self.mesh("keys", "b"))
        self.assertNotEqual(offer, abandoned)
        self.assertIn("copy all of it", self.mesh("signal", "b", offer[:-8], status=2))
        self.assertIn("not for this node", self.mesh("signal", "a", offer, status=2))
        self.assertIn("direct", self.mesh("signal", "a", self.mesh("signal", "b", offer)))
        self.eventually(lambda: self.transports("a") == ["webrtc"])
        self.retry("propose", "b", "put", "colour", "blue")
        sockets = subprocess.run(["ss", "-Huan"], check=True, capture_output=True, text=True).stdout
        self.assertRegex(sockets, r"192\.0\.2\.1:5000\d")

    def test_a_node_of_another_room_is_refused_with_the_reason(self):
        self.mesh("init", "a", "b")
        self.start("a", *MANUAL)
        self.start("b", "--room", LINK.replace("5", "6"), "--signalling", "manual")
        answer = self.mesh("signal", "b", self.mesh("signal", "a", self.mesh("keys", "b")))
        self.assertIn("different rooms", self.mesh("signal", "a", answer, status=1))
        self.doctor("b", "different rooms")


class SettingsTests(NodeTest):
    def setUp(self):
        super().setUp()
        self.mesh("init", "a")

    def test_without_a_room_a_node_loads_no_library(self):
        self.start("a")
        self.mesh("set", "a", "colour", "blue")
        maps = pathlib.Path(f"/proc/{self.nodes['a'].process.pid}/maps").read_text()
        self.assertIn("libssl", maps)
        self.assertIsNone(re.search("libnice|libusrsctp|libglib", maps))
        self.assertIn("in no room", self.mesh("invite", "a", status=2))
        findings = json.loads(self.mesh("doctor", "a", "--json"))["findings"]
        self.assertEqual([finding["good"] for finding in findings], [True])

    def test_the_doctor_explains_a_missing_tcp_link(self):
        self.mesh("init", "b", "c")
        self.start("b")
        self.doctor("b", "nothing listens at its address")
        self.mesh("doctor", "b", status=1)
        self.start("c")
        self.doctor("b", ": TCP")

    def test_a_missing_library_names_its_package(self):
        said = self.mesh("node", "run", "a", "--room", LINK, status=2, env={**os.environ, "MESH_LIBNICE": "/missing"})
        self.assertIn("apt-get install libnice10", said)

    def test_unusable_settings_are_refused_with_their_reason(self):
        self.start("a", *MANUAL)
        guest, member = self.mesh("invite", "a"), self.mesh("invite", "a", "--role", "member")
        self.nodes["a"].kill()
        signature = re.search("token=[0-9a-f]+", member)[0]
        forged = member.replace(signature, signature[:-40] + "0" * 40)
        cases = {
            "this link is for guests": ["--room", guest],
            "not authentic": ["--room", forged],
            "has no secret": ["--room", LINK.split("&")[0]],
            "has no #room": ["--room", "http://localhost"],
            'needs the setting "room"': ["--ice-servers", "stun:192.0.2.1"],
            "needs credentials": ["--room", LINK, "--ice-servers", "turn:192.0.2.1"],
            "over TLS": ["--room", LINK, "--ice-servers", "turns:a:b@192.0.2.1"],
            "address of an interface": ["--room", LINK, "--webrtc-addresses", "localhost"],
            "FIRST-LAST": ["--room", LINK, "--webrtc-ports", "9-1"],
        }
        for reason, options in cases.items():
            self.assertIn(reason, self.mesh("node", "run", "a", *options, status=2))
