"""WebSocket framing, limits, HTTP, TLS and the command line."""

import asyncio
import gzip
import itertools
import json
import os
import random
import signal
import socket
import ssl
import subprocess

import websockets
from harness import PROGRAM, TIMEOUT, HubCase, address, connect, pigeon, until


async def raw(hub, number):
    """Opens a WebSocket by hand, with the key of RFC 6455's example."""
    reader, writer = await asyncio.open_connection("127.0.0.1", hub.port)
    writer.write(
        f"GET /?peerId={address(number)} HTTP/1.1\r\nHost: a\r\nUpgrade: WebSocket\r\n"
        "Connection: keep-alive, Upgrade\r\n"
        "Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n\r\n".encode()
    )
    if b"s3pPLMBiTxaQ9kYGzzhZRbK+xOo=" not in await reader.readuntil(b"\r\n\r\n"):
        raise AssertionError("wrong Sec-WebSocket-Accept")
    return reader, writer


def frame(first, payload):
    """A client's frame of under 126 bytes, masked with zeros."""
    return bytes([first, 0x80 | len(payload), 0, 0, 0, 0]) + payload


def reference(data):
    """Returns the payloads of the pongs, and the close code, with which the websockets package answers a stream."""
    server = websockets.server.ServerProtocol if hasattr(websockets, "ServerProtocol") else websockets.ServerConnection
    connection = server(state=websockets.connection.OPEN, max_size=1024)
    connection.receive_data(data)
    return answers(b"".join(connection.data_to_send()))


def answers(data):
    """Returns the payloads of the pongs, and the close code, in a server's frames."""
    pongs = []
    while data:
        start, length = (4, int.from_bytes(data[2:4], "big")) if data[1] == 126 else (2, data[1])
        opcode, payload, data = data[0] & 15, data[start : start + length], data[start + length :]
        if opcode == 8:
            return pongs, int.from_bytes(payload[:2], "big")
        if opcode == 10:
            pongs.append(payload)
    return pongs, None


class WebSocketTests(HubCase):
    async def test_every_length_form_fragments_pings_and_the_closing_handshake(self):
        hub = await self.hub()
        client = await pigeon(hub, 1)
        for size in [0, 20, 21, 22, 65_300, 65_430, 65_536, 1_000_000]:
            text = json.dumps(
                {"type": "offer", "targetPeerId": client.id, "data": "é" * (size // 2)}, ensure_ascii=False
            )
            await client.socket.send([text[:9], "", text[9:40], text[40:]] if size % 4 == 0 else text)
            self.assertEqual((await client.receive("offer"))["data"], "é" * (size // 2))
        await asyncio.wait_for(await client.socket.ping(b"\xff" * 125), TIMEOUT)
        await client.socket.close(4000, "adieu")
        self.assertEqual(await client.closed(), (4000, "adieu"))
        binary = await pigeon(hub, 2)
        await binary.socket.send(b"\0")
        self.assertEqual((await binary.closed())[0], 1003)

    async def test_damaged_frames_are_answered_as_the_websockets_package_answers_them(self):
        hub = await self.hub("--max-message", "1024")
        codes = set()
        for seed in range(1, int(os.environ.get("MESH_HUB_RUNS", "300")) + 1):
            numbers = random.Random(seed)
            frames = [frame(0x01, b"{}"), frame(0x89, b"a"), frame(0x00, b""), frame(0x80, b" "), frame(0x8A, b"")]
            frames += [
                frame(0x89, b"b"),
                frame(0x88, numbers.choice([1000, 1004, 1011, 2999, 3000, 5000]).to_bytes(2, "big")),
            ]
            # Only headers are damaged, and no frame becomes binary: the package leaves text and binary to its user.
            index, bit = numbers.randrange(len(frames)), numbers.choice([0, 2, 3, 4, 5, 6, 7, 15])
            if (index, bit) == (3, 7):
                # The package refuses a close between fragments, which RFC 6455 allows in 5.4.
                continue
            damaged = bytearray(frames[index])
            damaged[bit // 8] ^= 1 << bit % 8
            frames[index] = frames[index] if damaged[0] & 15 in (1, 2) and index > 0 else bytes(damaged)
            data = b"".join(frames) + frame(0x88, b"\x03\xe8")
            reader, writer = await raw(hub, seed)
            writer.write(data)
            result = answers(await asyncio.wait_for(reader.read(), TIMEOUT))
            writer.close()
            self.assertEqual(result, reference(data), f"seed {seed}: {data.hex()}")
            codes.add(result[1])
        self.assertLessEqual({1000, 1002, 3000}, codes)

    async def test_the_native_client_speaks_to_a_server_of_the_websockets_package(self):
        received = asyncio.Queue()

        async def serve(socket):
            await asyncio.wait_for(await socket.ping(b"x"), TIMEOUT)
            text = json.dumps({"type": "connected", "data": {"hub": address(7), "challenge": "00" * 4_000}})
            await socket.send([text[:100], text[100:]])
            await received.put(json.loads(await socket.recv()))
            await socket.close(4001, "enough")

        async with websockets.serve(serve, "127.0.0.1", 0) as server:
            url = f"ws://127.0.0.1:{server.sockets[0].getsockname()[1]}"
            hub = await self.hub("--federation-secret-file", self.file("s", "s" * 16), "--federate", url)
            self.assertEqual((await asyncio.wait_for(received.get(), TIMEOUT))["type"], "federate")
            self.assertEqual((await hub.event("error"))["reason"], "enough")


class LimitTests(HubCase):
    async def test_rate_and_connections(self):
        hub = await self.hub("--max-rate", "10", "--max-connections", "2")
        fast, calm = [await pigeon(hub, number, network=str(number)) for number in range(2)]
        self.assertEqual(await (await connect(hub, address(3))).closed(), (1008, "the hub is full"))
        fast.socket.transport.write(frame(0x81, b'{"type":"cleanup"}') * 1000)
        self.assertEqual(await fast.closed(), (1008, "more than 10 messages a second"))
        self.assertEqual(await calm.drain(), [])

    async def test_a_message_of_one_mebibyte_passes_and_a_larger_one_closes_with_1009(self):
        client = await pigeon(await self.hub(), 1)
        await client.socket.send('{"type":"ping"}'.ljust(1 << 20))
        await client.receive("pong")
        await client.socket.send("x" * ((1 << 20) + 1))
        self.assertEqual((await client.closed())[0], 1009)

    async def test_connections_per_address(self):
        hub = await self.hub("--max-per-address", "1")
        first = await pigeon(hub, 1)
        self.assertEqual(
            await (await connect(hub, address(2))).closed(), (1008, "too many connections from this address")
        )
        self.assertEqual(await first.drain(), [])

    async def test_a_client_that_does_not_read_is_dropped(self):
        hub = await self.hub("--max-rate", "1000000")
        sender, deaf = await pigeon(hub, 1), await pigeon(hub, 2)
        await sender.receive("peer-discovered")
        deaf.socket.transport.pause_reading()
        for _ in range(100):
            await sender.send("offer", "x" * 500_000, targetPeerId=deaf.id)
            if messages := await sender.drain():
                break
        self.assertEqual([message["type"] for message in messages], ["peer-disconnected"])
        self.assertEqual((await hub.event("peerDisconnected"))["reason"], "the client does not read")
        deaf.socket.transport.abort()

    async def test_a_silent_client_stays_only_if_it_answers_pings(self):
        hub = await self.hub("--idle-timeout", "3")
        answering = await pigeon(hub, 1)
        reader, writer = await raw(hub, 2)
        self.assertEqual(answers(await asyncio.wait_for(reader.read(), TIMEOUT)), ([], 1001))
        writer.close()
        self.assertEqual(await answering.drain(), [])


class HTTPTests(HubCase):
    async def test_health_statistics_and_peers(self):
        hub = await self.hub("--token-file", self.file("token", "t" * 16))
        client = await pigeon(hub, 1, network="private")
        await client.drain()
        health = hub.get("/health")
        self.assertRegex(health.pop("timestamp"), r"^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z$")
        self.assertGreater(health.pop("memory")["rss"] + health.pop("uptime"), 1_000_000)
        self.assertEqual(
            health, {"status": "healthy", "isHub": False, "connections": 1, "peers": 1, "hubs": 0, "networks": 1}
        )
        self.assertEqual(hub.request("/hubs")[1]["Access-Control-Allow-Origin"], "*")
        self.assertEqual([hub.get("/stats")[name] for name in ["messagesReceived", "messagesSent"]], [2, 2])
        self.assertEqual(hub.request("/peers", Authorization="Bearer wrong")[0], 401)
        self.assertEqual(hub.get("/peers", Authorization="Bearer " + "t" * 16)["peers"][0]["networkName"], "private")
        self.assertEqual((await self.hub()).request("/peers")[0], 403)

    async def test_files_are_served_only_from_within_their_folder(self):
        (self.folder / "web").mkdir()
        for name in ["outside", "web/.hidden", "web/index.html", "web/a.wasm"]:
            self.file(name, name)
        (self.folder / "web/a.wasm.gz").write_bytes(gzip.compress(b"web/a.wasm"))
        hub = await self.hub("--web", str(self.folder / "web"))
        self.assertEqual(hub.request("/?query")[::2], (200, b"web/index.html"))
        _, fields, body = hub.request("/a.wasm", **{"Accept-Encoding": "br, gzip"})
        self.assertEqual((fields["Content-Type"], gzip.decompress(body)), ("application/wasm", b"web/a.wasm"))
        for codings, expected in [("gzip;q=0, *", None), ("GZIP; q=0.5", "gzip"), ("*;q=0.1", "gzip"), ("br", None)]:
            self.assertEqual(hub.request("/a.wasm", **{"Accept-Encoding": codings})[1]["Content-Encoding"], expected)
        tag = hub.request("/a.wasm")[1]["ETag"]
        for tags, status in [(tag, 304), (f"W/{tag}", 304), (f'"other", {tag}', 304), ("*", 304), ('"other"', 200)]:
            self.assertEqual(hub.request("/a.wasm", **{"If-None-Match": tags})[0], status, tags)
        self.assertEqual([hub.request("/a.wasm", **{"If-Match": tags})[0] for tags in (tag, f"W/{tag}")], [200, 412])
        for path in ["/../outside", "/%2e%2e/outside", "/..%2foutside", "/.hidden", "/index.html%00", "/absent"]:
            self.assertEqual(hub.request(path)[0], 404, path)

    async def test_a_half_closed_connection_gets_all_its_responses(self):
        size = 20_000_000
        (self.folder / "large").write_bytes(bytes(size))
        hub = await self.hub("--web", str(self.folder))
        reader, writer = await asyncio.open_connection("127.0.0.1", hub.port)
        writer.write(b"GET /large HTTP/1.1\r\nHost: a\r\n\r\n" * 2)
        writer.write_eof()
        self.assertEqual((await asyncio.wait_for(reader.read(), TIMEOUT)).count(0), 2 * size)
        writer.close()

    async def test_bad_requests_get_their_status(self):
        hub = await self.hub()
        upgrade = "GET / HTTP/1.1\r\nHost: a\r\nUpgrade: websocket\r\nConnection: upgrade\r\nSec-WebSocket-Version: "
        for request, statuses in [
            ("nonsense\r\n\r\n", [400]),
            ("GET / HTTP/1.1\r\nA: " + "a" * 20_000, [431]),
            (upgrade + "8\r\n\r\n", [426]),
            (upgrade + "13\r\n\r\n", [400]),
            ("HEAD /health HTTP/1.1\r\nHost: a\r\n\r\nDELETE /health HTTP/1.0\r\n\r\n", [200, 405]),
            ("POST / HTTP/1.1\r\nHost: a\r\nContent-Length: 2\r\n\r\n..OPTIONS * HTTP/1.0\r\n\r\n", [405, 204]),
            (upgrade.replace("Connection:", "Connection: keep-alive\r\nConnection:") + "8\r\n\r\n", [426]),
        ]:
            reader, writer = await asyncio.open_connection("127.0.0.1", hub.port)
            writer.write(request.encode())
            lines = (await asyncio.wait_for(reader.read(), TIMEOUT)).splitlines()
            writer.close()
            self.assertEqual([int(line[9:12]) for line in lines if line.startswith(b"HTTP/1.1 ")], statuses)


class TLSTests(HubCase):
    def certificate(self, name, names="DNS:localhost,IP:127.0.0.1"):
        """Writes a self-signed RSA certificate, and returns the hub's options and a context that trusts it."""
        chain, key = str(self.folder / f"{name}.pem"), str(self.folder / f"{name}.key")
        command = f"openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=test -addext subjectAltName={names}".split()
        subprocess.run([*command, "-out", chain, "-keyout", key], check=True, capture_output=True)
        return ["--certificate", chain, "--key", key], ssl.create_default_context(cafile=chain)

    async def test_https_wss_and_a_renewed_certificate(self):
        options, context = self.certificate("a")
        hub = await self.hub(*options, tls=context)
        client = await pigeon(hub, 1)
        await client.send("offer", "x" * 300_000, targetPeerId=client.id)
        self.assertEqual(len((await client.receive("offer"))["data"]), 300_000)
        hub.tls = self.certificate("a")[1]
        hub.process.send_signal(signal.SIGHUP)
        self.assertEqual(await client.drain(), [])
        self.assertEqual(hub.get("/health")["peers"], 1)

    async def test_every_last_response_ends_with_close_notify(self):
        options, context = self.certificate("a")
        context.options &= ~ssl.OP_IGNORE_UNEXPECTED_EOF
        hub = await self.hub(*options, tls=context)
        for method, path, version in itertools.product(["GET", "HEAD", "?"], ["/health", "/absent"], ["1.0", "1.1"]):
            plain = socket.create_connection(("127.0.0.1", hub.port), timeout=10)
            with context.wrap_socket(plain, server_hostname="localhost", suppress_ragged_eofs=False) as stream:
                request = f"{method} {path} HTTP/{version}\r\nHost: localhost\r\nConnection: close\r\n\r\n"
                stream.sendall(request.encode())
                with stream.makefile("rb") as response:
                    self.assertTrue(response.read().startswith(b"HTTP/1."))

    async def test_the_native_client_checks_the_issuer_and_the_name(self):
        secret = ["--federation-secret-file", self.file("secret", "f" * 32)]
        options, context = self.certificate("a", "DNS:localhost")
        hub = await self.hub(*options, *secret, tls=context)
        trust = ["--authority", options[1]]
        for arguments, words in [([hub.url], "self-signed"), ([f"wss://127.0.0.1:{hub.port}", *trust], "mismatch")]:
            self.assertIn(words, (await (await self.hub(*secret, "--federate", *arguments)).event("error"))["reason"])
        await self.hub(*secret, "--federate", hub.url, *trust)
        await until(lambda: hub.get("/hubs")["totalHubs"] == 1)


class CommandTests(HubCase):
    async def test_bad_arguments_exit_with_2_and_name_the_cause(self):
        hub, empty = await self.hub(), self.file("empty", "")
        for arguments, words in [
            (f"--listen 127.0.0.1:{hub.port}", "already in use"),
            ("--listen 3000", "HOST:PORT"),
            ("--listen", "needs a value"),
            ("--max-rate 0", "from 1 to"),
            ("--wrong 1", "has no option --wrong"),
            (f"--certificate {empty}", "go together"),
            (f"--certificate {empty} --key {empty}", f"certificate from {empty}"),
            (f"--token-file {self.folder}", "Is a directory"),
            (f"--token-file {empty}", "fewer than 16"),
            (f"--web {empty}", "not a folder"),
            (f"--federate {hub.url}", "--federation-secret-file"),
            (f"--federate {hub.origin}", "ws://HOST"),
            ("--ice turn:127.0.0.1:1", "--turn-secret-file"),
            ("--ice turn:user:word@127.0.0.1:1", "no credentials"),
            ("--ice stun://127.0.0.1", "stun:HOST:3478"),
            ("--ice stun:127.0.0.1?transport=udp", "stun:HOST:3478"),
            ("--ice stun:127.0.0.1:70000", "stun:HOST:3478"),
        ]:
            command = [PROGRAM, "--listen", "127.0.0.1:0", *arguments.split()]
            result = subprocess.run(command, capture_output=True, text=True, timeout=TIMEOUT, check=False)
            self.assertEqual(result.returncode, 2, arguments)
            self.assertIn(words, result.stderr)
