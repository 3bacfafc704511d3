"""Makes the peers of a node slow or silent, as a loaded machine does. Their connections stay open."""

import contextlib
import random
import signal
import time
from collections.abc import Iterator
from functools import partial

from cluster import Cluster, Node
from threads import meanwhile, together
from wire import ask, now, record

# Seconds: below and above the timeouts of a question to a peer, of the failure detector, and of a stalled refill.
LENGTHS = {0.7: 2, 3: 10, 7: 5, 35: 1}


@contextlib.contextmanager
def frozen(nodes: list[Node]) -> Iterator[None]:
    together([partial(ask, node.host, "send_signal", node.name, int(signal.SIGSTOP)) for node in nodes])
    record("note", text=f"frozen: {' '.join(node.name for node in nodes)}")
    try:
        yield
    finally:
        together([partial(ask, node.host, "send_signal", node.name, int(signal.SIGCONT)) for node in nodes])
        record("note", text=f"thawed: {' '.join(node.name for node in nodes)}")


def await_link(node: Node, peer: Node, pause: float) -> None:
    deadline = now() + 2
    while now() < deadline:
        peers = (node.call("GET", "/peers").json() or {}).get("peers", [])
        if any(each["key"] == peer.key and each["connection"] == "connected" for each in peers):
            return
        time.sleep(pause)


def stalling(cluster: Cluster, node: Node, rng: random.Random) -> contextlib.AbstractContextManager[None]:
    """Freezes some peers once or several times: at once, as each links with the node, or a few round trips later."""
    peers = [peer for peer in cluster.running if peer is not node]
    slow = peers if rng.random() < 0.7 else rng.sample(peers, rng.randint(0, len(peers)))
    length = rng.choices(list(LENGTHS), list(LENGTHS.values()))[0]
    hop = cluster.plan["peer_latency"] / 1000
    gaps = [rng.uniform(0, rng.choice([0, 0, 2, 8])) * hop]
    gaps += [rng.uniform(1, 8) * hop for _ in range(rng.randint(0, 2) if length <= 3 else 0)]
    awaits_link = rng.random() < 0.8

    def stall(peer: Node) -> None:
        if awaits_link:
            await_link(node, peer, hop / 3)
        for gap in gaps:
            time.sleep(gap)
            with frozen([peer]):
                time.sleep(length)

    return meanwhile([partial(stall, peer) for peer in slow])
