"""Starts mesh-hub on loopback, and speaks to it through the websockets package."""

import asyncio
import hashlib
import json
import os
import signal
import subprocess
import tempfile
import unittest
import urllib.error
import urllib.request
from pathlib import Path

import websockets
from cryptography.hazmat.primitives import serialization
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

ROOT = Path(__file__).resolve().parents[3]
PROGRAM = str(Path(os.environ.get("MESH_BUILD", ROOT / ".build/release")) / "mesh-hub")
# Only a failing test waits this long.
TIMEOUT = 60


class Hub:
    """A running mesh-hub, with the events that it has printed."""

    def __init__(self, *options, port=0, tls=None):
        self.log = tempfile.TemporaryFile("a+")
        self.tls = tls
        command = [PROGRAM, "--listen", f"127.0.0.1:{port}", "--events", *options]
        self.process = subprocess.Popen(command, stdout=self.log, stderr=subprocess.DEVNULL)

    async def start(self):
        self.origin = (await self.event("started"))["url"]
        self.url = self.origin.replace("http", "ws", 1)
        self.port = int(self.origin.rsplit(":", 1)[1])
        return self

    def events(self, name):
        lines = os.pread(self.log.fileno(), 1 << 26, 0).decode().split("\n")[:-1]
        return [event for event in map(json.loads, lines) if event["event"] == name]

    async def event(self, name):
        return (await until(lambda: self.events(name)))[0]

    def request(self, path, **fields):
        opener = urllib.request.build_opener(
            urllib.request.ProxyHandler({}), urllib.request.HTTPSHandler(context=self.tls)
        )
        try:
            response = opener.open(urllib.request.Request(self.origin + path, headers=fields), timeout=TIMEOUT)
        except urllib.error.HTTPError as error:
            response = error
        with response:
            return response.status, response.headers, response.read()

    def get(self, path, **fields):
        return json.loads(self.request(path, **fields)[2])

    def stop(self):
        self.process.send_signal(signal.SIGKILL)
        self.process.wait()
        self.log.close()


class Client:
    """One WebSocket to a hub."""

    def __init__(self, socket, address):
        self.socket = socket
        self.id = address

    async def send(self, kind, data=None, **members):
        await self.socket.send(json.dumps({"type": kind, "data": data, **members}))

    async def receive(self, kind):
        """Returns the next message, which must have this type."""
        message = json.loads(await asyncio.wait_for(self.socket.recv(), TIMEOUT))
        if message["type"] != kind:
            raise AssertionError(f"expected {kind}, got {message}")
        return message

    async def drain(self):
        """Returns everything that the hub sends before it answers a ping."""
        await self.send("ping")
        messages = []
        while (message := json.loads(await asyncio.wait_for(self.socket.recv(), TIMEOUT)))["type"] != "pong":
            messages.append(message)
        return messages

    async def closed(self):
        """Returns the code and reason with which the hub closes the socket."""
        try:
            while True:
                await asyncio.wait_for(self.socket.recv(), TIMEOUT)
        except websockets.ConnectionClosed as error:
            return (error.rcvd.code, error.rcvd.reason) if error.rcvd else (1006, "")


async def until(condition):
    for _ in range(TIMEOUT * 50):
        if result := condition():
            return result
        await asyncio.sleep(0.02)
    raise AssertionError("the condition never became true")


def seeds(variable, default):
    """The seeds that an environment variable names, as FIRST..LAST or as one number."""
    ends = os.environ.get(variable, default).split("..")
    return range(int(ends[0]), int(ends[-1]) + 1)


def address(number):
    return f"{number:040x}"


async def connect(hub, peer, query=""):
    url = f"ws{hub.url[2:]}/any/path?peerId={peer}{query}".replace("localhost", "127.0.0.1")
    return Client(await websockets.connect(url, ssl=hub.tls, max_size=None, max_queue=None, ping_interval=None), peer)


async def pigeon(hub, number, network="net", **data):
    """Connects and announces as PeerPigeon's client does."""
    client = await connect(hub, address(number))
    await client.receive("connected")
    members = {"networkName": network} if network else {}
    await client.send("announce", {"peerId": client.id, **data}, maxPeers=3, **members)
    return client


def key(number):
    return Ed25519PrivateKey.from_private_bytes(hashlib.sha256(str(number).encode()).digest())


async def mesh(hub, number, network="net", signer=None):
    """Connects and announces as a Mesh client does, signing with the key of `signer`."""
    public = key(number).public_key().public_bytes(serialization.Encoding.Raw, serialization.PublicFormat.Raw)
    client = await connect(hub, hashlib.sha256(public).hexdigest()[:40], "&mesh=1")
    client.key = public.hex()
    challenge = bytes.fromhex((await client.receive("connected"))["data"]["challenge"])
    proof = key(signer or number).sign(b"mesh service signature 1\0\x09hub proof" + challenge)
    data = {"peerId": client.id, "key": client.key, "proof": proof.hex(), "closest": 3}
    await client.send("announce", data, networkName=network)
    return client


class HubCase(unittest.IsolatedAsyncioTestCase):
    """A test whose hubs and files are removed afterwards."""

    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.folder = Path(folder.name)

    async def asyncSetUp(self):
        asyncio.get_running_loop().set_debug(False)

    async def hub(self, *options, **arguments):
        hub = Hub(*options, **arguments)
        self.addCleanup(hub.stop)
        return await hub.start()

    def file(self, name, text):
        (self.folder / name).write_text(text)
        return str(self.folder / name)
