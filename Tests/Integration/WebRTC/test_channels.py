"""The native data channels, without the rest of Mesh, against two other implementations."""

import asyncio
import hashlib
import json
import os
import re
import unittest

import chromium
from aiortc import RTCConfiguration, RTCPeerConnection, RTCSessionDescription
from processes import TIMEOUT, Process, program

# The arguments are the offer or null, the ICE servers, and the type of candidate to wait for.
CREATE = """
    window.peer = new RTCPeerConnection({iceServers: args[1]});
    window.channels = [{id: 0}, {id: 1, ordered: false, maxRetransmits: 0}]
        .map(options => peer.createDataChannel("", {negotiated: true, ...options}));
    window.isOpen = new Promise(resolve => channels[1].onopen = resolve);
    if (args[0]) await peer.setRemoteDescription({type: "offer", sdp: args[0]});
    await peer.setLocalDescription();
    while (!peer.localDescription.sdp.includes(`typ ${args[2]}`)) await new Promise(go => setTimeout(go, 10));
    return peer.localDescription.sdp;
"""
# The arguments are the answer or null, and a number of messages besides the smallest and the largest.
EXCHANGE = """
    if (args[0]) await peer.setRemoteDescription({type: "answer", sdp: args[0]});
    await isOpen;
    const echo = (channel, sizes) => new Promise(resolve => {
        const sent = sizes.map((size, index) => new Uint8Array(size).map((_, place) => index + place));
        let [count, equal] = [0, 0];
        channel.onmessage = ({data}) => {
            if (indexedDB.cmp(data, sent[count++]) === 0) equal++;
            if (count === sent.length) resolve(equal);
        };
        for (const message of sent) channel.send(message);
    });
    return [await echo(channels[0], [1, 262144, ...Array(args[1]).fill(16384)]), await echo(channels[1], [900])];
"""


class Echo(Process):
    def __init__(self, test, role, *servers, prefix=(), **options):
        super().__init__(test, *prefix, program("webrtc-echo"), role, *servers, **options)

    def description(self):
        """The description, with the candidates that followed it."""
        self.line("gathered")
        candidates = [f"a={line.split(' ', 1)[1]}" for line in self.lines if line.startswith("candidate ")]
        return "\r\n".join(self.line("description ").split(" ", 1)[1].split("|") + candidates) + "\r\n"

    def take(self, description):
        self.write("description " + "|".join(description.splitlines()))

    def fingerprints(self):
        return [bytes(numbers) for numbers in json.loads(self.line("opened ").split(" ", 1)[1])]


def fingerprint(description):
    return bytes.fromhex(re.search(r"a=fingerprint:sha-256 (\S+)", description)[1].replace(":", ""))


class AiortcTests(unittest.IsolatedAsyncioTestCase):
    async def asyncSetUp(self):
        # The debug mode that unittest enables is slow, and warns about every wait for a process.
        asyncio.get_running_loop().set_debug(False)

    async def connect(self, role, alter=lambda description: description):
        # Without the empty list, aiortc would use a public STUN server.
        self.peer = RTCPeerConnection(RTCConfiguration(iceServers=[]))
        self.addAsyncCleanup(self.peer.close)
        self.channels = [
            self.peer.createDataChannel("", negotiated=True, id=0),
            self.peer.createDataChannel("", negotiated=True, id=1, ordered=False, maxRetransmits=0),
        ]
        self.received = [asyncio.Queue(), asyncio.Queue()]
        self.opened = asyncio.Event()
        self.channels[1].on("open", self.opened.set)
        for channel, queue in zip(self.channels, self.received, strict=True):
            channel.on("message", queue.put_nowait)
        echo = Echo(self, role)
        if role == "offer":
            await self.peer.setRemoteDescription(RTCSessionDescription(echo.description(), "offer"))
            await self.peer.setLocalDescription(await self.peer.createAnswer())
            echo.take(alter(self.peer.localDescription.sdp))
        else:
            await self.peer.setLocalDescription(await self.peer.createOffer())
            echo.take(alter(self.peer.localDescription.sdp))
            await self.peer.setRemoteDescription(RTCSessionDescription(echo.description(), "answer"))
        return echo

    async def exchange(self, role):
        echo = await self.connect(role)
        await asyncio.wait_for(self.opened.wait(), TIMEOUT)
        messages = [os.urandom(size) for size in [1, 1100, 1200, 65536] + [16384] * 20]
        for message in messages:
            self.channels[0].send(message)
        for message in messages:
            self.assertEqual(await asyncio.wait_for(self.received[0].get(), TIMEOUT), message)
        self.channels[1].send(b"probe")
        self.assertEqual(await asyncio.wait_for(self.received[1].get(), TIMEOUT), b"probe")
        expected = [fingerprint(echo.description()), fingerprint(self.peer.localDescription.sdp)]
        self.assertEqual(echo.fingerprints(), expected)
        return echo

    async def test_aiortc_offers_and_closes(self):
        echo = await self.exchange("answer")
        await self.peer.close()
        self.assertEqual(echo.line("closed"), "closed the peer closed the connection")

    async def test_the_native_side_offers_and_closes(self):
        echo = await self.exchange("offer")
        closed = asyncio.Event()
        self.channels[0].on("close", closed.set)
        echo.process.stdin.close()
        await asyncio.wait_for(closed.wait(), TIMEOUT)

    async def test_a_certificate_with_another_fingerprint_is_refused(self):
        other = hashlib.sha256().digest().hex(":").upper()
        for role in ("offer", "answer"):
            echo = await self.connect(role, lambda text: re.sub(r"sha-256 \S+", f"sha-256 {other}", text))
            self.assertIn("does not have the fingerprint", await asyncio.to_thread(echo.line, "closed"))
            self.assertFalse(any(line.startswith("opened") for line in echo.lines))

    async def test_a_message_beyond_the_announced_size_ends_the_connection(self):
        echo = await self.connect("answer")
        await asyncio.wait_for(self.opened.wait(), TIMEOUT)
        self.channels[0].send(bytes(256 * 1024 + 1))
        self.assertIn("a message of more than 262144 bytes", await asyncio.to_thread(echo.line, "closed"))


class ChromiumTests(unittest.TestCase):
    def test_either_side_offers_and_messages_return_in_order(self):
        browser = chromium.start(self.addCleanup)
        for role in ("offer", "answer"):
            with self.subTest(native=role):
                echo = Echo(self, role)
                offer = echo.description() if role == "offer" else None
                description = chromium.run(browser, CREATE, offer, [], "host")
                self.assertIn(".local", description)
                echo.take(description)
                counts = chromium.run(browser, EXCHANGE, None if offer else echo.description(), 198)
                self.assertEqual(counts, [200, 1])
                self.assertEqual(echo.fingerprints()[1], fingerprint(description))
                chromium.run(browser, "peer.close()")
                self.assertEqual(echo.line("closed"), "closed the peer closed the connection")


class BadInputTests(unittest.TestCase):
    def test_a_missing_library_names_its_package(self):
        for variable, package in (("MESH_LIBNICE", "libnice10"), ("MESH_LIBUSRSCTP", "libusrsctp2")):
            echo = Echo(self, "offer", env={**os.environ, variable: "/missing.so"})
            self.assertIn(f"apt-get install {package} ", echo.line("closed"))

    def test_an_unusable_description_is_refused_with_its_reason(self):
        offer = Echo(self, "offer").description()
        cases = {
            "is not SDP": "hello",
            "no audio or video": offer + "m=audio 9 UDP/TLS/RTP/SAVPF 0",
            "ICE credentials": offer.replace("a=ice-pwd", "a=other"),
            "SHA-256 fingerprints": offer.replace("sha-256", "sha-1"),
            "malformed fingerprint": offer.replace("sha-256 ", "sha-256 00:"),
            "SCTP port": offer.replace("sctp-port:5000", "sctp-port:70000"),
        }
        for reason, description in cases.items():
            echo = Echo(self, "answer")
            echo.take(description)
            self.assertIn(reason, echo.line("closed"))
