"""Clients of open and closed channels. Each entry of a channel's log is an item of its own."""

import json
import random
from collections.abc import Callable
from dataclasses import dataclass, field
from functools import partial

from cluster import Cluster, Node
from values import decode, encode, fetch, new_value, record_write
from waiting import unsettled
from wire import Response, record

OPEN = ["open0", "open1"]


@dataclass
class Channel:
    name: str
    creator: Node | None = None
    # Of an open channel: the only node that writes to it.
    author: Node | None = None
    entries: list[str] = field(default_factory=list)
    # Of a closed channel: the nodes that are certainly members, and those that were certainly removed.
    members: list[Node] = field(default_factory=list)
    removed: list[Node] = field(default_factory=list)
    has_acknowledged_entry: bool = False
    has_creator_left: bool = False
    is_deleted: bool = False

    @property
    def path(self) -> str:
        return f"/closed-channels/{self.creator.key}/{self.name}" if self.creator else f"/channels/{self.name}"


class Channels:
    def __init__(self, kind: str, cluster: Cluster) -> None:
        self.kind, self.cluster = kind, cluster
        self.channels = [Channel(name) for name in OPEN] if kind == "channel" else []

    def create_request(self, channel: Channel, node: Node) -> Response:
        return node.call("POST", f"{channel.path}?create")

    def role_request(self, channel: Channel, node: Node, adds: bool) -> Response:
        query = f"add={node.key}&role=writer" if adds else f"remove={node.key}"
        return channel.creator.call("POST", f"{channel.path}?{query}")

    def log(self, channel: Channel) -> str:
        return f"{channel.path}/log"

    def write(self, node: Node, rng: random.Random) -> bool:
        wants_own = self.kind == "channel" and "own-channels" in self.cluster.plan["options"]
        if wants_own and not any(channel.author is node for channel in self.channels):
            self.channels.append(Channel(f"own{node.number:02}", author=node))
        usable = [
            channel
            for channel in self.channels
            if (node in channel.members if channel.creator else channel.author in (None, node))
        ]
        if not usable:
            return False
        channel = rng.choice(usable)
        value = new_value(40_000 if "large" in self.cluster.plan["options"] and rng.random() < 0.25 else 0)
        channel.entries.append(value)
        response = node.call("POST", self.log(channel), encode(value), 6)
        is_acknowledged = record_write(self.kind, f"{channel.name}/{value}", value, node, response, scope=channel.name)
        channel.has_acknowledged_entry |= is_acknowledged
        # Whoever asks for a checkpoint answers for the members that are out of reach.
        if node.key == self.cluster.checkpoint_author and rng.random() < 0.4 and self.reaches_all(node):
            node.call("POST", f"{channel.path}?checkpoint", timeout=3.5)
        return is_acknowledged

    def open(self, node: Node) -> None:
        """Joins a new channel, without a write."""
        self.channels.append(Channel(f"new{node.number:02}", author=node))
        node.call("PUT", self.channels[-1].path)

    def reaches_all(self, node: Node) -> bool:
        """A node that has just been started has no links yet."""
        if self.cluster.running != self.cluster.members or not self.cluster.is_calm(4):
            return False
        links = (node.call("GET", "/status").json() or {}).get("links") or {}
        return bool(links.get("connected", 0) >= len(self.cluster.members) - 1)

    def manage(self, node: Node, rng: random.Random) -> None:
        if self.kind == "channel":
            return
        growing = [channel for channel in self.channels if self.can_grow(channel) or self.heirs(channel)]
        if growing and rng.random() < 0.7:
            self.change_role(rng.choice(growing), rng.choice(self.cluster.members))
        elif len(self.channels) < 3:
            channel = Channel(f"{self.kind}{len(self.channels)}", node)
            self.channels.append(channel)
            if self.create_request(channel, node).status == 200:
                channel.members.append(node)
                count = rng.randint(0, 2) if "small-groups" in self.cluster.plan["options"] else 3
                for other in rng.sample(self.cluster.members, min(count, len(self.cluster.members))):
                    self.change_role(channel, other)

    def is_settled(self) -> bool:
        return self.cluster.running == self.cluster.members and not unsettled(self.cluster)

    def heirs(self, channel: Channel) -> list[Node]:
        """The running members of a closed channel whose creator is gone."""
        is_orphan = channel.has_creator_left or channel.creator not in self.cluster.members
        running = [node for node in channel.members if node in self.cluster.running]
        return running if is_orphan and self.kind == "closed" else []

    def add_with_key(self, channel: Channel, node: Node) -> str:
        """Has an heir add a node with the creator's key, and returns why that has failed."""
        heir = self.heirs(channel)[0]
        words = ["channel", "add", heir.name, channel.name, "writer", node.key, "--key", channel.creator.lend_key(heir)]
        status, output = self.cluster.command(heir, *words)
        channel.members += [node] if status == 0 else []
        return "" if status == 0 else f"{heir.name} cannot add {node.name} to {channel.name}: {output}"

    def change_role(self, channel: Channel, node: Node, is_absent: bool = False) -> None:
        """Removes a member, which may be down meanwhile, or adds an outsider."""
        creator = channel.creator
        if creator is None or node is creator or node in channel.removed:
            return
        if self.heirs(channel) and node not in channel.members:
            self.add_with_key(channel, node)
        if self.heirs(channel) or creator not in channel.members:
            return
        if node not in channel.members:
            if self.role_request(channel, node, adds=True).status == 200:
                channel.members.append(node)
        # A removal withdraws the edits that the creator has not seen, so the manual asks for a sync.
        elif len(channel.members) > 2 and self.is_settled():
            channel.members.remove(node)
            self.cluster.stop([node] if is_absent else [])
            if self.role_request(channel, node, adds=False).status == 200:
                channel.removed.append(node)
                record("revoke", kind=self.kind, scope=channel.name, node=node.name, by=creator.name)

    def expel(self, rng: random.Random, is_absent: bool) -> list[Node]:
        for channel in (channel for channel in self.channels if len(channel.members) > 2):
            node = rng.choice([member for member in channel.members if member is not channel.creator])
            for _ in range(3):
                self.write(node, rng)
            self.change_role(channel, node, is_absent)
            return [node] if node in channel.removed else []
        return []

    def entries(self, channel: Channel, node: Node) -> tuple[list[str], str]:
        response = fetch(node, self.log(channel))
        if response.status != 200:
            return [], f"{response.status} {response.body[:200]!r}"
        return [decode(json.loads(line)["text"].encode()) for line in response.body.splitlines()], ""

    def peek(self, channel: Channel, node: Node) -> None:
        record("peek", kind=self.kind, scope=channel.name, node=node.name, values=self.entries(channel, node)[0])

    def reads(self, nodes: list[Node], rng: random.Random) -> list[Callable[[], None]]:
        pairs = [(channel, node) for channel in self.channels for node in nodes if node in channel.removed]
        return [partial(self.peek, *pair) for pair in pairs]

    def audit(self, rng: random.Random) -> list[Callable[[], None]]:
        return [partial(self.compare, channel) for channel in self.channels] + self.reads(self.cluster.members, rng)

    def compare(self, channel: Channel) -> None:
        """Reads only on the nodes that have a channel, because a read would make another copy."""
        holders = [node for node in channel.members if node in self.cluster.members]
        if channel.is_deleted and channel.creator in self.cluster.members:
            holders = [channel.creator]
        # A change of roles without an answer may have taken effect.
        for node in [] if holders else self.cluster.members:
            names = [name.split("/")[-1] for name in fetch(node, "/channels").json() or []]
            holders += [node] if channel.name in names and node not in channel.removed else []
        copies = {}
        for node in holders if channel.entries else []:
            copies[node.name], error = self.entries(channel, node)
            if error:
                record("note", text=f"{node.name} cannot read {channel.name}: {error}")
        record("channel", kind=self.kind, scope=channel.name, copies=copies, holders=len(holders))

    def add_copies(self, complaint: str) -> bool:
        has_added = False
        for channel in (channel for channel in self.channels if channel.name in complaint):
            for node in reversed(self.cluster.running):
                if channel.creator is None and channel.name not in (node.call("GET", "/channels").json() or []):
                    node.call("PUT", channel.path)
                elif node in (*channel.members, *channel.removed, channel.creator):
                    continue
                elif self.can_grow(channel) or self.heirs(channel):
                    self.change_role(channel, node)
                else:
                    continue
                has_added = True
                break
        return has_added

    def can_grow(self, channel: Channel) -> bool:
        return channel.creator in self.cluster.running and channel.creator in channel.members

    def bequeath(self, node: Node) -> None:
        """Has a node leave the closed channels that it has created, after which only its key can add members."""
        for channel in self.channels:
            if channel.creator is node and node in channel.members and not self.is_last(channel, node):
                channel.members.remove(node)
                channel.has_creator_left = node.call("POST", f"{channel.path}?leave").status == 200

    def is_last(self, channel: Channel, node: Node) -> bool:
        return [member for member in channel.members if member in self.cluster.members] == [node]

    def may_depend_on(self, node: Node, departs: bool) -> bool:
        return any(
            self.is_last(channel, node) or departs and channel.creator is node and not channel.has_creator_left
            for channel in self.channels
            if not channel.is_deleted
        )
