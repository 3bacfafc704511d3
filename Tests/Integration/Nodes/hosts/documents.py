"""Clients of shared documents, which are closed channels whose keys are in the vault."""

import contextlib
import random
from collections.abc import Callable
from functools import partial

from channels import Channel, Channels
from cluster import Node, Stuck
from values import decode, encode, fetch, new_value, record_write
from waiting import insist, unsettled
from wire import Response, Stream, ask, now, record

# Seconds for a broadcast and a read of the keys, over the slowest network of any plan.
DELIVERY_TIMEOUT = 8


class Documents(Channels):
    def create_request(self, channel: Channel, node: Node) -> Response:
        return node.call("PUT", f"/documents/{channel.name}")

    def role_request(self, channel: Channel, node: Node, adds: bool) -> Response:
        query = f"grant={node.key}&role=writer" if adds else f"revoke={node.key}"
        return channel.creator.call("POST", f"/documents/{channel.name}?{query}")

    def log(self, channel: Channel) -> str:
        return f"/documents/{channel.name}?owner={channel.creator.key}"

    def entries(self, channel: Channel, node: Node) -> tuple[list[str], str]:
        if self.cluster.is_restored:
            words = ["vault", "read", node.name, channel.name, "--key", channel.creator.lend_key(node)]
            status, output = ask(node.host, "run", "mesh", words)
            lines = [line for line in output.splitlines() if not line.startswith("mesh: ")]
            return ([], output) if status else ([decode(line.split()[-1].encode()) for line in lines], "")
        response = fetch(node, self.log(channel))
        if response.status != 200:
            return [], f"{response.status} {response.body[:200]!r}"
        return [decode(entry["value"].encode()) for entry in response.json()["entries"] if entry["value"]], ""

    def manage(self, node: Node, rng: random.Random) -> None:
        documents = [channel for channel in self.channels if channel.entries and self.can_grow(channel)]
        if documents and "deletes" in self.cluster.plan["options"] and rng.random() < 0.5 and self.is_settled():
            self.delete(rng.choice(documents))
        super().manage(node, rng)

    def audit(self, rng: random.Random) -> list[Callable[[], None]]:
        cluster = self.cluster
        is_sound = not cluster.was_careless and not cluster.is_restored and cluster.is_calm(2 * DELIVERY_TIMEOUT)
        groups = self.channels if cluster.uses("group-messages") and is_sound else []
        return super().audit(rng) + [partial(self.announce, channel) for channel in groups]

    def announce(self, channel: Channel) -> None:
        """Sends a message to the document's members, while the removed ones listen too."""
        members = [node for node in channel.members if node in self.cluster.running]
        removed = [node for node in channel.removed if node in self.cluster.running]
        if not members:
            return
        (sender, *receivers), value = members, new_value()
        with contextlib.ExitStack() as stack:
            path = self.log(channel) + "&messages"
            streams = {node: stack.enter_context(Stream(node.host, node.port, path)) for node in receivers + removed}
            status = sender.call("POST", self.log(channel) + "&send", encode(value)).status
            deadline = now() + DELIVERY_TIMEOUT
            heard = [node.name for node, stream in streams.items() if stream.has(encode(value), deadline)]
        names = {"due": [node.name for node in receivers], "barred": [node.name for node in removed]}
        record("announcement", scope=channel.name, node=sender.name, status=status, heard=heard, **names)

    def bequeath(self, node: Node) -> None:
        """Follows the advice of mesh leave for a document that no other node can read."""
        for channel in self.channels:
            if channel.creator is node and self.is_last(channel, node):
                self.delete(channel)
        super().bequeath(node)

    def delete(self, channel: Channel) -> None:
        """Has the owner delete the document, and waits until no node has its ciphertexts."""
        owner, channel.members, channel.is_deleted = channel.creator, [], True

        def refusal() -> str:
            response = owner.call("DELETE", f"/documents/{channel.name}")
            for value in channel.entries:
                record_write(self.kind, f"{channel.name}/{value}", None, owner, response, scope=channel.name)
            reason = f"{owner.name} cannot delete {channel.name}: {response.status} {response.body[:200]!r}"
            if response.status in (400, 403, 405):
                raise Stuck(reason)
            return "" if response.status in (200, 404) else unsettled(self.cluster) or reason

        def remainder() -> str:
            # The old release neither spreads nor follows a deletion, so its operator deletes each copy.
            for node in self.cluster.members if self.cluster.plan["old"] else []:
                if node is not owner and node.call("DELETE", channel.path).status == 409:
                    node.call("DELETE", channel.path + ("&force" if "?" in channel.path else "?force"))
            listed = {node.name: node.call("GET", "/channels").json() or [] for node in self.cluster.members}
            kept = [name for name, names in listed.items() if any(each.endswith(f"/{channel.name}") for each in names)]
            return (unsettled(self.cluster) or f"{kept} still have {channel.name}") if kept else ""

        insist(self.cluster, refusal)
        record("note", text=f"{owner.name} has deleted {channel.name}")
        insist(self.cluster, remainder)
