"""Generated HTTP connections, judged by a model of RFC 9110 and RFC 9112; h11 parses the responses.

A seed is one connection. MESH_HTTP_SEEDS=FIRST..LAST chooses the seeds.
"""

import asyncio
import base64
import dataclasses
import email.utils
import gzip
import hashlib
import random
import socket
from urllib.parse import quote

import h11
from harness import TIMEOUT, HubCase, seeds

# The largest file is more than the buffers of a socket hold.
SIZES = {"/index.html": 300, "/empty.txt": 0, "/a b.js": 5_000, "/in/index.html": 70_000, "/é.bin": 9_000_000}
COMPRESSED = ["/index.html", "/a b.js"]
REPORTS = ["/health", "/hubs", "/stats"]
METHODS = ["GET"] * 12 + ["HEAD"] * 4 + ["OPTIONS"] * 2 + ["POST", "PUT", "DELETE", "TRACE", "get", "M-SEARCH"]
# The hub may close a connection rather than read a body that is longer, or of unknown length (RFC 9112, 9.3).
BODY_LIMIT = 16_384
# These must be ignored by a server that offers neither ranges, dates of modification nor other protocols.
IGNORED = {
    "Range": ["bytes=0-0", "bytes=-5", "lines=1-2"],
    "If-Range": ['"a"'],
    "If-Modified-Since": ["Sun, 06 Nov 2094 08:49:37 GMT", "soon"],
    "If-Unmodified-Since": ["Sun, 06 Nov 1994 08:49:37 GMT"],
    "Upgrade": ["h2c", "websockets"],
    "X-If-Match": ['"a"', ""],
    "Cookie": ["a=\xe9; b=:", "c" * 4_000],
}
# Each of these must get 400, and end the connection (RFC 9112, 2.2, 3, 3.2, 5.1 and 6.3).
DEFECTS = [
    lambda lines: [line for line in lines if not line.lower().startswith("host:")],
    lambda lines: [*lines, "Host: other"],
    lambda lines: [line + " b" if line.lower().startswith("host:") else line for line in lines],
    lambda lines: [lines[0].replace("HTTP/", "HTTP"), *lines[1:]],
    *(
        lambda lines, added=added: lines + added.split("|")
        for added in ["A : b", ": b", "Ab", "A(: b", "Content-Length: -1", "Content-Length: 0x1"]
        + ["Content-Length: 1|Content-Length: 2", "Transfer-Encoding: gzip", "Transfer-Encoding: chunked, gzip"]
    ),
]


@dataclasses.dataclass
class Request:
    """What a request means, and in `data` one of the ways to write it."""

    method: str
    path: str
    version: str
    weights: dict | None = None
    if_match: list | None = None
    if_none_match: list | None = None
    options: tuple = ()
    may_close: bool = False
    websocket_key: str | None = None
    is_malformed: bool = False
    data: bytes = b""

    @property
    def is_last(self):
        is_persistent = self.version == "1.1" or "keep-alive" in self.options
        return self.is_malformed or self.websocket_key or "close" in self.options or not is_persistent


class Generator(random.Random):
    def chance(self, probability):
        return self.random() < probability

    def case(self, text):
        return self.choice([text, text, text.lower(), "".join(self.choice([c.lower(), c.upper()]) for c in text)])

    def space(self):
        return self.choice(["", "", " ", " ", "\t", " \t "])

    def field(self, name, value):
        return f"{self.case(name)}:{self.space()}{value}{self.space()}"

    def list(self, name, elements):
        """Spreads a list over fields, with empty elements (RFC 9110, 5.3 and 5.6.1)."""
        values = [[]]
        for element in elements:
            if values[-1] and self.chance(0.3):
                values.append([])
            values[-1] += [element, ""] if element != "*" and self.chance(0.1) else [element]
        return [self.field(name, f"{self.space()},{self.space()}".join(value)) for value in values]

    def tags(self, known):
        if self.chance(0.15):
            return ["*"]
        pieces = ["*", "*", "W/", "\\", "\xe9", *(tag.strip('"') for tag in known)]
        others = ['"' + joint.join(self.choices(pieces, k=self.randrange(6))) + '"' for joint in ("", ",")]
        return [self.choice(["", "", "W/"]) + tag for tag in self.choices(known * 2 + others, k=self.randrange(4))]

    def coding(self, name, weight):
        if weight == 1 and self.chance(0.7):
            return self.case(name)
        number = self.choice([f"{weight:g}", f"{weight:.3f}"])
        return self.case(f"{name}{self.space()};{self.space()}q={number}")

    def target(self, path):
        if path == "*":
            return path
        if path.endswith("/index.html") and self.chance(0.7):
            path = path.removesuffix("index.html")
        text = "".join(
            chr(byte) if byte == ord("/") or 32 < byte < 127 and self.chance(0.97) else self.case(f"%{byte:02X}")
            for byte in path.encode()
        )
        if self.chance(0.2):
            # An empty path is the same as "/" (RFC 9110, 4.2.3).
            text = self.case("http://localhost") + (self.choice(["", "/"]) if text == "/" else text)
        return text + self.choice(["", "", "", "?", "?a=/b?c%20"])

    def body(self, request):
        """Returns the fields and the bytes of a body that looks like requests."""
        size = int(2 ** self.uniform(0, 17))
        rest = ("GET /absent HTTP/1.1\r\nHost: a\r\n\r\n" * size)[:size]
        is_chunked = request.version == "1.1" and self.chance(0.5)
        request.may_close = is_chunked or size > BODY_LIMIT
        if not is_chunked:
            return [self.field("Content-Length", f"{size:0{self.randrange(8)}}")], rest
        text = ""
        while True:
            count = self.randint(1, len(rest)) if rest else 0
            text += self.case(f"{count:x}") + self.choice(["", ";a", ' ; a="b;"']) + "\r\n"
            if not count:
                break
            text, rest = text + rest[:count] + "\r\n", rest[count:]
        trailer = self.choice(["", "Connection-Id: close\r\n"])
        return [self.field("Transfer-Encoding", self.case("chunked"))], text + trailer + "\r\n"

    def request(self, tags):
        path = self.choice([*SIZES, *COMPRESSED * 2, self.choice(REPORTS), "/absent"])
        request = Request(self.choice(METHODS), path, "1.0" if self.chance(0.1) else "1.1")
        request.options = self.sample(["keep-alive", "closed", "te"], self.randrange(3)) + ["close"] * self.chance(0.1)
        fields, body = [self.field("Host", self.choice(["localhost", "LOCALHOST:80", "127.0.0.1", "[::1]:3000"]))], ""
        if self.chance(0.05):
            request = Request("GET", "/", "1.1", options=[*request.options, "upgrade"])
            request.websocket_key = base64.b64encode(self.randbytes(16)).decode()
            fields += self.list("Upgrade", self.sample([self.case("websocket"), "other/1"], 2))
            fields += [self.field("Sec-WebSocket-Key", request.websocket_key), self.field("Sec-WebSocket-Version", 13)]
        elif self.chance(0.15):
            framing, body = self.body(request)
            fields += framing
        if request.method == "OPTIONS" and self.chance(0.3):
            request.path = "*"
        if self.chance(0.6):
            names = self.sample(["gzip", "gzip2", "br", "identity", "*"], self.randrange(5))
            request.weights = {name: self.choice([0, 0, 0.001, 0.5, 1, 1]) for name in names}
            fields += self.list("Accept-Encoding", [self.coding(*entry) for entry in request.weights.items()])
        known = [tag for (file, _), tag in tags.items() if file == path]
        if self.chance(0.2):
            request.if_match = self.tags(known)
            fields += self.list("If-Match", request.if_match)
        if self.chance(0.4):
            request.if_none_match = self.tags(known)
            fields += self.list("If-None-Match", request.if_none_match)
        if request.options:
            fields += self.list("Connection", map(self.case, request.options))
        fields += [self.field(name, self.choice(IGNORED[name])) for name in IGNORED if self.chance(0.1)]
        self.shuffle(fields)
        lines = [f"{request.method} {self.target(request.path)} HTTP/{request.version}", *fields]
        if request.version == "1.1" and not body and self.chance(0.07):
            lines, request.is_malformed = self.choice(DEFECTS)(lines), True
        request.data = ("\r\n" * self.chance(0.1) + "\r\n".join([*lines, "", body])).encode("latin-1")
        return request


def codings(request):
    """The codings that the hub may choose (RFC 9110, 12.5.3); the manual promises gzip to those who accept it."""
    weights = request.weights or {}
    packed, plain = (weights.get(name, weights.get("*", 0)) for name in ("gzip", "identity"))
    if request.path not in COMPRESSED or packed == 0:
        return [None]
    return ["gzip"] if packed >= plain else ["gzip", None]


def status(request, tag):
    """The status for a representation with this entity tag; RFC 9110, 13.2, gives the order."""
    if request.is_malformed:
        return 400
    if request.websocket_key:
        return 101
    if request.method not in ("GET", "HEAD"):
        return 204 if request.method == "OPTIONS" else 405
    if request.path not in [*SIZES, *REPORTS]:
        return 404
    if request.if_match is not None and not {"*", tag} & set(request.if_match):
        return 412
    return 304 if {"*", tag} & {other.removeprefix("W/") for other in request.if_none_match or []} else 200


def parse(request, data):
    """Returns the status, fields and body of the first response, and the bytes after it."""
    parser = h11.Connection(h11.CLIENT)
    fields = [("Host", "a"), ("Upgrade", "websocket")]
    parser.send(h11.Request(method=request.method, target="/", headers=fields))
    parser.receive_data(data)
    parser.receive_data(b"")
    head, body = parser.next_event(), b""
    while head.status_code != 101 and isinstance(event := parser.next_event(), h11.Data):
        body += event.data
    fields = {name.decode(): value.decode() for name, value in head.headers}
    return head.status_code, fields, body, parser.trailing_data[0]


class GeneratedTests(HubCase):
    async def test_generated_connections_are_answered_as_the_rfcs_demand(self):
        self.contents = {(path, None): random.Random(path).randbytes(size) for path, size in SIZES.items()}
        self.contents |= {(path, "gzip"): gzip.compress(self.contents[path, None]) for path in COMPRESSED}
        (self.folder / "in").mkdir()
        for (path, coding), content in self.contents.items():
            (self.folder / (path[1:] + (".gz" if coding else ""))).write_bytes(content)
        hub = await self.hub("--web", str(self.folder))
        self.tags = {
            (path, coding): hub.request(quote(path), **{"Accept-Encoding": coding or "identity"})[1]["ETag"]
            for path, coding in self.contents
        }
        self.assertEqual(len(set(self.tags.values()) - {None}), len(self.contents))
        for seed in seeds("MESH_HTTP_SEEDS", "1..500"):
            with self.subTest(seed=seed):
                draw = Generator(seed)
                requests = [draw.request(self.tags) for _ in range(draw.randint(1, 5))]
                if faults := list(self.judge(requests, await self.exchange(hub, requests, draw))):
                    self.fail("\n".join(["", *faults, *(f"  {request.data[:700]}" for request in requests)]))

    async def exchange(self, hub, requests, draw):
        """Sends the requests in pieces, and returns all that arrives until the hub closes the connection."""
        reader, writer = await asyncio.open_connection("127.0.0.1", hub.port, limit=1 << 18)
        writer.get_extra_info("socket").setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 1 << 18)
        half_closes = draw.chance(0.5) or any(request.websocket_key for request in requests)
        if not half_closes:
            data = b"GET /absent HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n"
            requests.append(Request("GET", "/absent", "1.1", options=["close"], data=data))
        data = b"".join(request.data for request in requests)
        line_ends = [index + draw.randrange(2) for index, byte in enumerate(data[:2_000]) if byte == ord("\n")]
        cuts = sorted(draw.choice(draw.choice([line_ends, range(len(data))])) for _ in range(draw.randrange(5)))
        try:
            for start, end in zip([0, *cuts], [*cuts, len(data)], strict=True):
                writer.write(data[start:end])
                await asyncio.sleep(0.001)
            if half_closes:
                writer.write_eof()
            await asyncio.sleep(draw.choice([0, 0, 0, 0.01]))
            return await asyncio.wait_for(reader.read(), TIMEOUT)
        finally:
            writer.close()

    def judge(self, requests, data):
        """Yields what is wrong with the responses."""
        for number, request in enumerate(requests, 1):
            try:
                code, fields, body, data = parse(request, data)
            except h11.RemoteProtocolError as error:
                yield f"request {number}: the response is missing or broken: {error}"
                return
            yield from (f"request {number}: {fault}" for fault in self.compare(request, code, fields, body))
            closes = "close" in fields.get("connection", "")
            if code == 101:
                return
            if closes and not (request.is_last or request.may_close or request.version == "1.0"):
                yield f"request {number}: the hub closes the connection without need"
            if closes or request.is_last:
                break
        if data:
            yield f"a response without a request: {data[:100]}"

    def compare(self, request, code, fields, body):
        allowed = {coding: status(request, self.tags.get((request.path, coding))) for coding in codings(request)}
        if code not in allowed.values():
            yield f"status {code} instead of {sorted(set(allowed.values()))}"
            return
        coding = fields.get("content-encoding")
        content = self.contents.get((request.path, coding))
        if code == 101:
            digest = hashlib.sha1(f"{request.websocket_key}258EAFA5-E914-47DA-95CA-C5AB0DC85B11".encode()).digest()
            if fields.get("sec-websocket-accept") != base64.b64encode(digest).decode():
                yield "wrong Sec-WebSocket-Accept"
        elif not email.utils.parsedate(fields.get("date")):
            yield "no Date"
        if code in (204, 405) and "GET" not in fields.get("allow", ""):
            yield "no Allow"
        if code not in (200, 304) or request.path in REPORTS:
            return
        if fields.get("etag") not in [self.tags[request.path, name] for name in allowed if allowed[name] == code]:
            yield "the entity tag of another representation"
        if request.path in COMPRESSED and "accept-encoding" not in fields.get("vary", "").lower():
            yield "no Vary"
        if code == 200 and allowed.get(coding) != 200:
            yield f"the coding {coding} instead of {list(allowed)}"
        elif code == 200 and request.method == "GET" and body != content:
            yield "the body is not the file"
        elif code == 200 and int(fields.get("content-length", len(content))) != len(content):
            yield "Content-Length is not the size of the file"
