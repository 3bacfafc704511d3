"""The clients of all kinds of data that a plan uses.

They read and write concurrently. Between such bursts, one at a time manages its data: it creates, shares and revokes.
"""

import random
import time
from functools import partial

from bulk import Bulk
from channels import Channels
from cluster import Cluster, Node
from documents import Documents
from registers import Registers
from threads import together
from vault import Vault
from wire import now

Kind = Registers | Channels | Vault
TYPES = {"channel": Channels, "closed": Channels, "document": Documents, "vault": Vault}


class Clients:
    def __init__(self, cluster: Cluster) -> None:
        self.cluster = cluster
        self.bulk = Bulk(cluster)
        self.kinds: list[Kind] = [TYPES.get(kind, Registers)(kind, cluster) for kind in cluster.plan["kinds"]]

    def manage(self, rng: random.Random) -> None:
        start = now()
        for kind in rng.sample(self.kinds, len(self.kinds)):
            if self.cluster.running and now() < start + 3:
                kind.manage(rng.choice(self.cluster.running), rng)

    def write(self, rng: random.Random, rounds: int, nodes: list[Node] | None = None, until: float = 0) -> None:
        """A burst through these nodes, or one, or all that run. It lasts for so many rounds, and until that time."""
        nodes = nodes or [node for node in self.cluster.running if not node.is_paused]
        if not nodes:
            return
        nodes = [rng.choice(nodes)] if rng.random() < 0.2 else nodes
        count = self.cluster.plan["clients"]

        def client(kind: Kind, rng: random.Random) -> None:
            remaining = rounds * self.cluster.plan["load"] / count
            while remaining > 0 or now() < until:
                start, remaining = now(), remaining - 1
                # A client gives up after a timeout, and does not fill time with failures.
                if not kind.write(rng.choice(nodes), rng) and (now() > start + 1 or remaining <= 0):
                    return

        jobs = [partial(client, kind, random.Random(rng.random())) for kind in self.kinds * count]
        together(jobs, len(jobs))

    def write_into_fault(self, rng: random.Random, within: float) -> None:
        """Writes as the next fault begins, if that is within so many seconds, and otherwise now."""
        plan = self.cluster.plan
        start = next((fault["at"] for fault in plan["faults"] if now() < fault["at"] < now() + within), 0)
        # Long enough for a few acknowledgements.
        time.sleep(max(0, start - now() - 0.03 - 0.01 * plan["latency"]))
        self.write(rng, rng.randint(4, 8), until=start)

    def fill(self) -> None:
        tables = [kind for kind in self.kinds if isinstance(kind, Registers) and kind.kind == "dht"]
        vaults = [kind for kind in self.kinds if isinstance(kind, Vault) and not self.cluster.plan["quota"]]
        together([partial(kind.fill, node) for kind in vaults or tables for node in self.cluster.running])

    def read(self, rng: random.Random, nodes: list[Node] | None = None) -> None:
        """Reads what was written last, through these nodes or all that run."""
        nodes = [node for node in nodes or self.cluster.running if not node.is_paused]
        deadline = now() + 2
        jobs = [job for kind in self.kinds for job in kind.reads(nodes, rng)] if nodes else []
        together([partial(lambda job: now() < deadline and job(), job) for job in rng.sample(jobs, len(jobs))])

    def audit(self, rng: random.Random) -> None:
        together([job for kind in self.kinds for job in kind.audit(rng)], 16)
        self.bulk.audit(rng)

    def add_copies(self, complaint: str) -> bool:
        """Gives each channel that a complaint names another member, and returns whether any got one."""
        return any([kind.add_copies(complaint) for kind in self.kinds if isinstance(kind, Channels)])

    def open_channel(self, node: Node) -> None:
        for kind in self.kinds:
            if isinstance(kind, Channels) and kind.kind == "channel":
                kind.open(node)

    def expel(self, rng: random.Random, is_absent: bool = False) -> list[Node]:
        """Removes a writer from a closed channel of each kind, and returns those nodes."""
        return [node for kind in self.kinds if isinstance(kind, Channels) for node in kind.expel(rng, is_absent)]

    def bequeath(self, node: Node) -> None:
        for kind in self.kinds:
            if not isinstance(kind, Registers):
                kind.bequeath(node)

    def may_depend_on(self, node: Node, departs: bool) -> bool:
        return any(kind.may_depend_on(node, departs) for kind in self.kinds)
