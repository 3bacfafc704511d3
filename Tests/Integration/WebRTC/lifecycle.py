"""Nodes that join, stop, crash and are revoked while only WebRTC connects them."""

import signal
import subprocess

from nodes import NoTCPTest
from processes import TIMEOUT


class LifecycleTests(NoTCPTest):
    def test_the_room_admits_nobody_to_the_cluster_but_carries_a_join_and_a_revocation(self):
        _, link = self.hub()
        self.mesh("init", "a")
        self.mesh("init", "stranger")
        self.start("a", "--room", link)
        invitation = self.mesh("invite", "a", "--role", "member")
        self.mesh("set", "a", "colour", "blue")

        self.start("stranger", "--room", invitation)
        self.doctor("a", "in the room, but not in the cluster")
        self.mesh("keys", "stranger", "--trust", self.mesh("keys", "a"))
        self.doctor("stranger", "the key is not trusted; admit this node there")
        self.assertEqual(self.transports("a"), [])
        self.assertNotIn("blue", self.mesh("get", "stranger", "colour", status=None))

        self.mesh("join", "b", *self.mesh("token", "a").split(), "--role", "learner")
        self.start("b", "--room", invitation)
        self.eventually(lambda: self.mesh("get", "b", "colour", status=None) == "blue")
        self.assertEqual(self.transports("b"), ["webrtc"])
        self.mesh("keys", "a", "--revoke", self.mesh("keys", "b"))
        self.nodes["b"].line("no longer a member")

    def test_nodes_link_through_a_hub_with_tls_and_again_after_a_stop_a_crash_and_a_pause(self):
        request = "openssl req -x509 -newkey ed25519 -nodes -subj /CN=hub -addext subjectAltName=IP:127.0.0.1"
        files = "-keyout key.pem -out hub.pem"
        subprocess.run(f"{request} {files}".split(), cwd=self.folder, check=True, capture_output=True)
        _, link = self.hub("--certificate", "hub.pem", "--key", "key.pem", scheme="https")
        room = ("--room", link, "--hub-authority", "hub.pem")
        self.mesh("init", "a", "b")
        self.start("a", *room)
        self.start("b", "--room", link)
        self.doctor("b", "certificate")
        for end in (signal.SIGTERM, signal.SIGTERM, signal.SIGKILL):
            self.nodes["b"].process.send_signal(end)
            self.assertEqual(self.nodes["b"].process.wait(TIMEOUT), 0 if end == signal.SIGTERM else -end)
            self.start("b", *room)
            self.eventually(lambda: self.transports("b") == ["webrtc"])
        self.mesh("pause", "b")
        self.eventually(lambda: self.transports("a") == [])
        self.mesh("resume", "b")
        self.retry("propose", "b", "put", "colour", "blue")

    def test_nodes_return_to_tcp_when_it_works(self):
        _, link = self.hub()
        self.mesh("init", "a", "b")
        for name in "ab":
            self.start(name, "--room", link)
        self.eventually(lambda: self.transports("a") == self.transports("b") == ["webrtc"])
        self.allow_tcp()
        self.eventually(lambda: self.transports("a") == self.transports("b") == ["tcp"])
        self.retry("propose", "b", "put", "colour", "blue")
