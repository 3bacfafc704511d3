"""Clients that write each key once: many at a time, or one by one while the operator works.

Such items can be counted, which shows what one node holds without making it fetch anything.
"""

import contextlib
import json
import random
import re
import threading
from collections.abc import Iterator
from functools import partial
from typing import NamedTuple

from cluster import Cluster, Node
from threads import meanwhile, together
from values import decode, encode, fetch, new_value, record_read
from wire import Response, record

CHANNEL = "bulk"
ROUTES = {"store": "store", "gossip": "state", "dht": "dht", "vault": "vault"}
METRICS = {"store": "mesh_store_keys", "gossip": "mesh_state_keys"}
# The kinds of which one node alone acknowledges a write.
LOCAL = ("gossip", "channel")
# Enough concurrent requests that nodes batch their syncs and messages, which makes a run cheaper.
CONNECTIONS = 16
# The writes during one step, whose pauses grow so that they span about ten seconds.
WRITES_PER_STEP = 10


class Item(NamedTuple):
    kind: str
    value: str
    writer: Node

    @property
    def key(self) -> str:
        return f"{CHANNEL}/{self.value}" if self.kind == "channel" else self.value.partition("+")[0]

    @property
    def path(self) -> str:
        return f"/channels/{CHANNEL}/log" if self.kind == "channel" else f"/{ROUTES[self.kind]}/{self.key}"


class Bulk:
    def __init__(self, cluster: Cluster) -> None:
        self.cluster = cluster
        self.counts: dict[str, int] = cluster.plan["bulk"]
        self.items: list[Item] = []
        self.channel_members: list[Node] = []
        # The nodes whose disks are about to be discarded, which get no write that they alone would acknowledge.
        self.drained: set[Node] = set()
        self.local_write = threading.Lock()

    def send(self, node: Node, requests: list[tuple[str, str, bytes]]) -> list[Response]:
        responses = [Response(0)] * len(requests)

        def client(first: int) -> None:
            responses[first::CONNECTIONS] = node.pipeline(requests[first::CONNECTIONS])

        together([partial(client, first) for first in range(min(CONNECTIONS, len(requests)))], CONNECTIONS)
        return responses

    def note(self, item: Item, value: str | None, node: Node, response: Response) -> None:
        if response.status:
            fields = {"value": value, "node": node.name, "status": response.status, "since": response.since}
            fields |= {"scope": CHANNEL} if item.kind == "channel" else {}
            record("write", kind=item.kind, key=item.key, bulk=True, **fields)

    def write(self, kind: str, node: Node, count: int, size: int) -> list[Response]:
        items = [Item(kind, new_value(size), node) for _ in range(count)]
        self.items += items
        method = "POST" if kind == "channel" else "PUT"
        responses = self.send(node, [(method, item.path, encode(item.value)) for item in items])
        for item, response in zip(items, responses, strict=True):
            self.note(item, item.value, node, response)
        return responses

    def delete(self, items: list[Item], node: Node) -> list[Item]:
        """Returns the items whose deletion was not acknowledged."""
        pairs = list(zip(items, self.send(node, [("DELETE", item.path, b"") for item in items]), strict=True))
        for item, response in pairs:
            self.note(item, None, node, response)
        return [item for item, response in pairs if response.status not in (200, 404)]

    def join_channel(self) -> None:
        for node in self.cluster.running if "channel" in self.counts else []:
            if not self.cluster.plan["joins_channel"] or node.call("PUT", f"/channels/{CHANNEL}").status == 200:
                self.channel_members.append(node)

    def load(self, nodes: list[Node], rng: random.Random) -> None:
        for kind, count in self.counts.items():
            self.write(kind, rng.choice(nodes), count, self.cluster.plan["bulk_size"])

    def drain(self, nodes: list[Node]) -> None:
        with self.local_write:
            self.drained.update(nodes)

    @contextlib.contextmanager
    def traffic(self, rng: random.Random) -> Iterator[None]:
        """Writes during the block, if the plan says so."""
        is_over = threading.Event()

        def client() -> None:
            for number in range(WRITES_PER_STEP):
                if is_over.wait(rng.uniform(0, 0.2) * 1.5**number):
                    return
                kind = rng.choice(list(self.counts))
                with self.local_write if kind in LOCAL else contextlib.nullcontext():
                    nodes = [node for node in self.cluster.running if kind not in LOCAL or node not in self.drained]
                    if nodes:
                        self.write(kind, rng.choice(nodes), 1, 0)

        with meanwhile([client] if self.cluster.plan["has_traffic"] else []):
            try:
                yield
            finally:
                is_over.set()

    def count(self, node: Node, claim: str, since: int) -> None:
        """Records what a node holds that has just claimed to have all that was written before a position."""
        held: dict[str, int] = {}

        def read(kind: str) -> None:
            if kind == "dht":
                answers = (node.call("POST", "/dht?query=stats&timeout=300").json() or {}).get("answers", {})
                node.id = node.id or node.call("GET", "/status").json()["id"]
                if node.id in answers:
                    held[kind] = json.loads(answers[node.id])["values"]
            elif kind == "vault":
                copies = (node.call("GET", "/status?recount").json() or {}).get("copies", {})
                if kind in copies.get("held", {}):
                    held[kind] = copies["held"][kind]
            elif kind == "channel":
                # The metric of entries may be a second old.
                if (channels := node.call("GET", "/channels?health").json()) is not None:
                    held[kind] = sum(channel["entries"] for channel in channels if channel["name"] == CHANNEL)
            elif found := re.search(rf"^{METRICS[kind]}\b\S* (\d+)", node.call("GET", "/metrics").body.decode(), re.M):
                held[kind] = int(found[1])

        together([partial(read, kind) for kind in self.counts if kind != "channel" or node in self.channel_members])
        record("holds", node=node.name, claim=claim, since=since, held=held, members=len(self.cluster.members))

    def audit(self, rng: random.Random) -> None:
        members = self.cluster.members
        reader = rng.choice(members) if self.items else None
        for node in members:
            items = [item for item in self.items if node is (item.writer if item.kind == "vault" else reader)]
            items = [item for item in items if item.kind != "channel"]
            for item, response in zip(items, self.send(node, [("GET", item.path, b"") for item in items]), strict=True):
                is_answer = response.status in (200, 404)
                record_read(item.kind, item.key, node, response if is_answer else fetch(node, item.path))
        if any(item.kind == "channel" for item in self.items):
            holders = [node for node in members if CHANNEL in (fetch(node, "/channels").json() or [])]
            record("channel", kind="channel", scope=CHANNEL, copies={node.name: entries(node) for node in holders})


def entries(node: Node) -> list[str]:
    response = fetch(node, f"/channels/{CHANNEL}/log")
    lines = response.body.splitlines() if response.status == 200 else []
    return [decode(json.loads(line)["text"].encode()) for line in lines]
