"""Clients of the vault."""

import json
import random
import re
import time
from collections.abc import Callable
from dataclasses import dataclass, field
from functools import partial
from urllib.parse import quote

from cluster import Cluster, Node
from registers import LIFE
from values import decode, encode, fetch, new_value, record_read, record_write
from wire import Response, ask, now, position, record

# Large enough that a refill over a slow network takes seconds.
LARGE = 200_000


@dataclass
class Item:
    name: str
    owner: Node
    # The other nodes that certainly may read and write it, and those that certainly may not any more.
    grantees: list[Node] = field(default_factory=list)
    revoked: list[Node] = field(default_factory=list)

    @property
    def path(self) -> str:
        return f"/vault/{self.name}?owner={self.owner.key}"


class Vault:
    def __init__(self, kind: str, cluster: Cluster) -> None:
        self.kind, self.cluster, self.options = kind, cluster, cluster.plan["options"]
        self.items: dict[str, Item] = {}

    def readers(self, item: Item) -> list[Node]:
        return [node for node in (item.owner, *item.grantees) if node in self.cluster.members]

    def own_item(self, node: Node, rng: random.Random) -> Item:
        name = f"{node.name}-{rng.randrange(self.cluster.plan['load'] ** 2)}"
        return self.items.setdefault(name, Item(name, node))

    def put(self, item: Item, node: Node, rng: random.Random) -> bool:
        value = new_value(LARGE if "large" in self.options and rng.random() < 0.6 else 0)
        if self.cluster.uses("vault-expiry") and rng.random() < 0.3:
            return self.lend(item, node, value)
        # Such a value outlasts the run, unless a wrong clock ends it.
        life = "&life=3600000" if self.cluster.plan["wrong_clock"] else ""
        response = node.call("PUT", item.path + life, encode(value), 6)
        return record_write("vault", item.name, value, node, response, scope=item.name)

    def lend(self, item: Item, node: Node, value: str) -> bool:
        """Puts a value that soon expires, with metadata. The grants may end with it."""
        query = f"&life={LIFE * 1000:.0f}&metadata={quote(json.dumps({'writer': node.name}))}"
        item.grantees = []
        response = node.call("PUT", item.path + query, encode(value), 6)
        is_acknowledged = record_write("vault", item.name, value, node, response, scope=item.name, expires=now() + LIFE)
        # A grant before then would end with the value.
        time.sleep(LIFE)
        return is_acknowledged

    def fill(self, node: Node) -> None:
        """Puts so much that a refill outlasts the next steps."""
        for number in range(12):
            item, value = Item(f"{node.name}-large{number}", node), new_value(LARGE)
            self.items[item.name] = item
            record_write("vault", item.name, value, node, node.call("PUT", item.path, encode(value)), scope=item.name)

    def overwrite(self, node: Node, size: int, count: int) -> None:
        item = self.items.setdefault(f"{node.name}-huge", Item(f"{node.name}-huge", node))
        for _ in range(count):
            value = new_value(size)
            record_write("vault", item.name, value, node, node.call("PUT", item.path, encode(value)), scope=item.name)

    def delete(self, item: Item, node: Node) -> None:
        """The grants end with the object, for certain if its owner deletes it."""
        grantees, item.grantees = item.grantees, []
        is_deleted = record_write("vault", item.name, None, node, node.call("DELETE", item.path), scope=item.name)
        for grantee in grantees if is_deleted and node is item.owner else []:
            self.note_revocation(item, grantee)

    def write(self, node: Node, rng: random.Random) -> bool:
        shared = [item for item in self.items.values() if node in item.grantees and item.owner in self.cluster.members]
        item = rng.choice(shared) if shared and rng.random() < 0.5 else self.own_item(node, rng)
        is_acknowledged = self.put(item, node, rng)
        if is_acknowledged and rng.random() < 0.15:
            for reader in self.readers(item):
                self.read(item, reader)
        return is_acknowledged

    def manage(self, node: Node, rng: random.Random) -> None:
        """Shares, revokes and deletes one object a few times, and mostly puts a new value after each."""
        item = self.own_item(node, rng)
        for _ in range(rng.randint(1, 3)):
            if not self.put(item, node, rng):
                return
            if "deletes" in self.options and rng.random() < 0.4:
                self.delete(item, rng.choice([node, *self.readers(item)]))
            else:
                self.change_grant(item, rng.choice(self.cluster.members))
        if rng.random() < 0.7:
            self.put(item, node, rng)

    def change_grant(self, item: Item, node: Node) -> None:
        """Revokes a grantee, or grants an outsider."""
        if node is item.owner:
            return
        if node in item.grantees:
            item.grantees.remove(node)
            if item.owner.call("POST", f"/vault/{item.name}?revoke={node.key}").status == 200:
                self.note_revocation(item, node)
            return
        item.revoked = [other for other in item.revoked if other is not node]
        record("grant", scope=item.name, node=node.name)
        if item.owner.call("POST", f"/vault/{item.name}?grant={node.key}&role=writer").status == 200:
            item.grantees.append(node)

    def note_revocation(self, item: Item, node: Node) -> None:
        item.revoked.append(node)
        record("revoke", kind="vault", scope=item.name, node=node.name, by=item.owner.name)

    def read(self, item: Item, node: Node) -> None:
        if not node.should_run or node.is_paused:
            return
        response = node.call("GET", item.path, timeout=6)
        if node in item.revoked:
            values = [decode(response.body)] if response.status == 200 else []
            record("peek", kind="vault", scope=item.name, node=node.name, values=values)
        elif b"mesh-confirmed: true" in response.head:
            record_read("vault", item.name, node, response)

    def reads(self, nodes: list[Node], rng: random.Random) -> list[Callable[[], None]]:
        pairs = [(item, node) for item in self.items.values() for node in self.readers(item) + item.revoked]
        pairs = [pair for pair in pairs if pair[1] in nodes]
        return [partial(self.read, *pair) for pair in rng.sample(pairs, min(4, len(pairs)))]

    def audit(self, rng: random.Random) -> list[Callable[[], None]]:
        items = list(self.items.values())
        if self.cluster.is_restored:
            node = rng.choice(self.cluster.members)
            return [partial(self.read_with_old_key, item, node) for item in rng.sample(items, min(4, len(items)))]
        return [partial(self.insist_on, item) for item in items]

    def read_with_old_key(self, item: Item, node: Node) -> None:
        """Reads from a restored cluster, whose nodes have new keys. Only the command can."""
        words, since = ["vault", "get", node.name, item.name, "--key", item.owner.lend_key(node)], position()
        status, output = ask(node.host, "run", "mesh", words)
        value = re.sub(r"mesh: warning: .*\n", "", output).encode()
        record_read("vault", item.name, node, Response({0: 200, 1: 404}.get(status, 500), value, since=since))

    def insist_on(self, item: Item) -> None:
        # A grant without an answer may have taken effect.
        others = (node for node in self.cluster.members if node not in item.revoked)
        readers = self.readers(item) or [node for node in others if node.call("GET", item.path).status == 200]
        for node in readers[:2]:
            record_read("vault", item.name, node, fetch(node, item.path))
        if not readers:
            record("read", kind="vault", key=item.name, node="", value=None, error="no member may read it")
        for node in item.revoked:
            self.read(item, node)

    def bequeath(self, node: Node) -> None:
        """Shares what only a node can decrypt."""
        for item in self.items.values():
            if item.owner is node and self.readers(item) == [node]:
                for heir in [other for other in self.cluster.members if other is not node][-2:]:
                    self.change_grant(item, heir)

    def may_depend_on(self, node: Node, departs: bool) -> bool:
        return departs and any(self.readers(item) == [node] for item in self.items.values())
