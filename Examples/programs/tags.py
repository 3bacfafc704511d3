"""A replicated map of tags in which the last writer wins, with operations of its own and convergence as its property.

Deliberate bug: of two writes with the same counter, each node keeps the one that it saw first.
The option --break-ties is the fix.
"""

import sys

from stepped import Line, Node, run, tell

BREAKS_TIES = "--break-ties" in sys.argv


class Tags(Node):
    declaration = {"workloads": {"tagging": {"operations": {"tag": 3, "untag": 1}}}, "converges": ["tags"]}

    def __init__(self, start: Line) -> None:
        super().__init__(start)
        # Each key has a counter, its writer and a value, which is None after "untag".
        self.entries: Line = start["disk"][-1] if start["disk"] else {}
        self.publish()
        tell(timer="gossip", after=500)

    def call(self, line: Line) -> None:
        body = line["body"]
        counter = self.entries.get(body["key"], [0])[0] + 1
        self.entries[body["key"]] = [counter, self.id, body["value"] if body["type"] == "tag" else None]
        tell(save=self.entries)
        self.publish()
        tell(answer=line["id"])

    def timer(self, line: Line) -> None:
        for peer in self.peers:
            tell(send={"type": "gossip", "entries": self.entries}, to=peer)
        tell(timer="gossip", after=500)

    def message(self, line: Line) -> None:
        compared = 2 if BREAKS_TIES else 1
        newer = {
            key: entry
            for key, entry in line["message"]["entries"].items()
            if entry[:compared] > self.entries.get(key, [0])[:compared]
        }
        if newer:
            self.entries.update(newer)
            tell(save=self.entries)
            self.publish()

    def publish(self) -> None:
        tell(state={"tags": {key: entry[2] for key, entry in self.entries.items() if entry[2] is not None}})


run(Tags, shared=True)
