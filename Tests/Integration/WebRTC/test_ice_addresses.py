"""Generated values of a hub's --ice: the hub refuses them with a reason, or hands out what its clients can use.

The judges are the grammar of RFC 7064 and RFC 7065, Chromium and aiortc. A seed is one command line.
MESH_ICE_SEEDS=FIRST..LAST chooses the seeds.
"""

import base64
import hmac
import ipaddress
import json
import pathlib
import random
import re
import subprocess
import sys
import time
import types

import chromium
from aiortc.rtcicetransport import parse_stun_turn_uri

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "Hub"))
import harness  # noqa: E402

SECRET, PASSWORD = "s" * 32, "Pa55word"
GRAMMAR = re.compile(
    r"(?P<scheme>stuns?|turns?):(\[(?P<literal>[0-9a-f:.]+)\]|([\w.~!$&'()*+,;=-]|%[0-9a-f]{2})+)"
    r"(:(?P<port>\d*))?(?P<query>\?transport=[\w.~-]+)?",
    re.ASCII | re.IGNORECASE,
)
CONSTRUCT = """return args[0].map(server => {
    try { new RTCPeerConnection({ iceServers: [server] }).close(); } catch (error) { return error.message; }
    return null;
})"""


def is_in_grammar(url):
    match = GRAMMAR.fullmatch(url)
    try:
        ipaddress.IPv6Address(match and (match["literal"] or "::"))
    except ValueError:
        return False
    return int(match["port"] or 1) in range(1, 65_536) and not (match["query"] and "stun" in match["scheme"].lower())


def address(draw):
    """Returns an address, and whether it is an ordinary one, which the hub must accept."""

    def text(alphabet, longest):
        return "".join(draw.choices(alphabet, k=draw.randint(1, longest)))

    scheme = draw.choice(["stun", "stuns", "turn", "turns"])
    name = ".".join(draw.choice("abX") + text("az09", 5) for _ in range(draw.randint(0, 2))) or "a-b"
    six = ipaddress.IPv6Address(0x20010DB8 << 96 | draw.getrandbits(draw.choice([8, 64, 96])))
    hosts = [f"{name}.test", f"192.0.2.{draw.randrange(256)}", f"[{draw.choice([six, six.exploded])}]"]
    parts = {
        "scheme": scheme,
        "colon": ":",
        "user": "",
        "host": draw.choice(hosts),
        "port": draw.choice(["", f":{draw.choice([1, 3478, 65_535, draw.randint(1, 65_535)])}"]),
        "path": "",
        "query": draw.choice(["", "?transport=udp", "?transport=tcp"]) if "turn" in scheme else "",
        "fragment": "",
    }
    if draw.random() < 0.55:
        return "".join(parts.values()), True
    # What other URIs (RFC 3986) have in each place, and slips.
    others = {
        "scheme": [scheme.upper(), scheme.title(), scheme + text("sx", 2), scheme[:3], "", "https", f" {scheme}"],
        "colon": ["", "::", ":/", "://", ": "],
        "user": [f"{user}{at}" for user in ["", name, f"{name}:{PASSWORD}", f":{PASSWORD}"] for at in ["@", "%40"]],
        "host": ["", str(six), f"[{six}", f"[{six}%eth0]", f"[{hosts[1]}]", f"[{name}]", f"{name}.test.", "é.test"]
        + [f"[{text('::.01f', 9)}]", text("019.", 12), text("a.-_~!$&'(*+;=%", 5), f"{name} b"] * 3,
        "port": [":", ":0", ":65536", ":-1", ":+1", ":1:2", ":http", ":٣", ":" + text("0019", 12)],
        "path": ["/", f"/{name}"],
        "query": ["?", "?transport", "?transport=udp&a=b", "?a=b", "?Transport=udp", f"?credential={PASSWORD}"]
        + [f"?transport={value}" for value in ["", "udp", "tcp", "TCP", "tls", "sctp"]],
        "fragment": ["#", f"#{name}", " ", "\n"],
    }
    for place in draw.choices([*others, "host", "host", "user"], k=draw.choice([1, 1, 1, 2])):
        parts[place] = draw.choice(others[place])
    return "".join(parts.values()) or "?", False


class GeneratedTests(harness.HubCase):
    async def test_a_hub_refuses_an_address_or_hands_out_one_that_clients_accept(self):
        handed_out = []
        for seed in harness.seeds("MESH_ICE_SEEDS", "1..150"):
            with self.subTest(seed=seed):
                handed_out += [(seed, server) for server in await self.servers(random.Random(seed))]
        browser = chromium.start(self.addCleanup)
        # A page may create only 500 connections.
        for start in range(0, len(handed_out), 400):
            browser.refresh()
            batch = handed_out[start : start + 400]
            errors = chromium.run(browser, CONSTRUCT, [server for _, server in batch])
            for (seed, server), error in zip(batch, errors, strict=True):
                with self.subTest(seed=seed, url=server["urls"]):
                    self.check(server, error)

    async def servers(self, draw):
        """Starts a hub, and returns the servers that it hands out."""
        addresses = dict(address(draw) for _ in range(draw.randint(1, 3)))
        has_secret = draw.random() < 0.85
        options = ["--turn-secret-file", self.file("secret", SECRET + "\n")] * has_secret
        for value in draw.choice([list(addresses), [",".join(addresses)]]):
            options += ["--ice", value]
        command = [harness.PROGRAM, "--listen", "127.0.0.1:0", "--events", *options]
        with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True) as process:
            try:
                if not (started := process.stdout.readline()):
                    said = process.stderr.read()
                    suspects = [
                        url for url, plain in addresses.items() if not plain or "turn" in url * (not has_secret)
                    ]
                    self.assertTrue(suspects, f"the hub refuses {list(addresses)}: {said}")
                    self.assertEqual(process.wait(), 2, options)
                    # An address with credentials is described rather than repeated.
                    names = [*suspects, *["credentials"] * any(PASSWORD in url or "@" in url for url in suspects)]
                    self.assertTrue(any(name.strip() in said for name in names), f"{said} names none of {suspects}")
                    return []
                hub = types.SimpleNamespace(url=json.loads(started)["url"].replace("http", "ws"), tls=None)
                client = await harness.mesh(hub, 1)
                servers = (await client.receive("welcome"))["data"]["iceServers"]
                await client.socket.close()
            finally:
                process.kill()
        ordinary = {url for url, plain in addresses.items() if plain}
        self.assertLessEqual(ordinary, {server["urls"] for server in servers})
        self.assertGreaterEqual(len(servers), len(addresses), f"the hub leaves out one of {list(addresses)}")
        return servers

    def check(self, server, error):
        url = server["urls"]
        self.assertFalse(PASSWORD in url or SECRET in json.dumps(server), "every visitor gets a password")
        self.assertIsNone(error, "Chromium refuses the server")
        self.assertTrue(is_in_grammar(url), "the address is outside the grammar")
        # aiortc knows no IPv6 addresses.
        if "[" not in url:
            parse_stun_turn_uri(url)
        if url.startswith("turn"):
            code = hmac.digest(SECRET.encode(), server["username"].encode(), "sha1")
            self.assertEqual(server["credential"], base64.b64encode(code).decode())
            self.assertGreater(int(server["username"].split(":")[0]), time.time())
