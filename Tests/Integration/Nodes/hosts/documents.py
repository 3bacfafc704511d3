"""Clients of shared documents, which are closed channels whose keys are in the vault."""

import random

from channels import Channel, Channels
from cluster import Node, Stuck
from values import decode, fetch, record_write
from waiting import insist, unsettled
from wire import Response, ask, record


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

    def bequeath(self, node: Node) -> None:
        """Follows the advice of mesh leave for a document that no other node can read."""
        for channel in self.channels:
            if channel.creator is node and self.is_last(channel, node):
                self.delete(channel)
        super().bequeath(node)

    def delete(self, channel: Channel) -> None:
        """Has the owner delete the document, and every other node its ciphertexts. Released nodes cannot."""
        if self.cluster.plan["old"]:
            return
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
            others = [node for node in self.cluster.members if node is not owner]
            kept = [node.name for node in others if node.call("DELETE", channel.path).status != 200]
            return (unsettled(self.cluster) or f"{kept} cannot delete {channel.name}") if kept else ""

        insist(self.cluster, refusal)
        record("note", text=f"{owner.name} has deleted {channel.name}")
        insist(self.cluster, remainder)
