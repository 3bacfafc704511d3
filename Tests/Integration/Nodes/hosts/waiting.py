"""What the manual tells an operator to wait for, and to do when a node asks for it."""

import time
from collections.abc import Callable

from cluster import Cluster, Node, Stuck
from wire import now, record, shell

# The first and the longest pause between two polls, in seconds. Asking all nodes costs about as much processor time
# as a second of idling, so the operator is quick only where it acts on the first yes.
Pauses = tuple[float, float]
RELAXED = (0.5, 4)
EAGER = (0.15, 4)
PROBING = (0.15, 0.4)
HASTY = (0.02, 0.05)
INSTANT = (0.005, 0.005)


def wait(cluster: Cluster, obstacle: Callable[[], str], patience: float = 0, pauses: Pauses = EAGER) -> str:
    """Polls ever more rarely until there is no obstacle, and returns the last one if it outlasts the patience."""
    patience = patience or cluster.patience
    deadline, pause = cluster.calm_from(patience) + patience, pauses[0]
    while True:
        # An attempt that a power failure has interrupted can outlast the patience, and proves nothing.
        is_last = now() >= deadline
        if not (reason := obstacle()) or is_last:
            return reason
        time.sleep(min(pause, max(0, deadline - now())))
        pause = min(1.4 * pause, pauses[1])


def insist(cluster: Cluster, obstacle: Callable[[], str], pauses: Pauses = RELAXED) -> None:
    if reason := wait(cluster, obstacle, pauses=pauses):
        raise Stuck(reason)


def unready(cluster: Cluster) -> str:
    reasons = []
    for node in cluster.running:
        if not cluster.observe(node):
            reasons.append(f"{node.name} does not answer")
            # A node also exits while its disk fails.
            if node.is_corrupted and not cluster.is_calm(0):
                node.exits = 0
            if node.is_corrupted and node.exits > 1 and not cluster.plan["bft"]:
                cluster.stop([node])
                shell(node.host, f"rm -rf {node.name}/log")
                node.is_corrupted = False
                cluster.start([node])
        elif not node.status["healthy"]:
            reasons.append(f"{node.name} is not ready: {[problem['text'] for problem in node.status['problems']]}")
    return "; ".join(reasons)


def unready_alone(cluster: Cluster, node: Node) -> str:
    return "" if cluster.observe(node) and node.status["healthy"] else f"{node.name} is not ready: {node.status}"


def leaderless(cluster: Cluster) -> str:
    unready(cluster)
    return "" if any(node.status.get("leader") for node in cluster.members) else "no leader"


def reached_by(cluster: Cluster, node: Node) -> list[str] | None:
    """A status is costly, since the node audits its copies and measures its folder. One node's tells of the voters."""
    if node is not cluster.running[0] and node.id and not cluster.plan["max_peers"] and node.executable == "mesh":
        listing = node.call("GET", "/peers", timeout=3).json()
        return listing and [peer["id"] for peer in listing["peers"] if peer["connection"] == "connected"]
    if not cluster.observe(node, fully=True):
        return None
    alive = [member["id"] for member in node.status["members"] if member["status"] == "alive"]
    return alive if cluster.plan["max_peers"] else node.status["peers"]


def unlinked(cluster: Cluster) -> str:
    for node, reached in [(node, reached_by(cluster, node)) for node in cluster.running]:
        if reached is None:
            return f"{node.name} does not answer"
        if missing := [other.name for other in cluster.running if other is not node and other.id not in reached]:
            return f"{node.name} does not reach {' '.join(missing)}"
    return ""


def unsynced(cluster: Cluster, node: Node) -> str:
    if "commands" not in cluster.plan["options"]:
        return unsynced_over_http(node)
    status, output = cluster.command(node, "sync", node.name)
    return f"mesh sync {node.name} fails: {output}" if status != 0 else ""


def unsynced_over_http(node: Node) -> str:
    response = node.call("POST", "/sync", timeout=40)
    result = response.json()
    if result and result["settled"] and not any(value for name, value in result.items() if name.endswith("Problems")):
        return ""
    return f"{node.name} does not sync: {response.status} {response.body[:600]!r}"


def unhealthy(cluster: Cluster) -> str:
    """Starts all members, and returns why they are not all ready and connected."""
    cluster.revive()
    return unready(cluster) or unlinked(cluster)


def unsettled(cluster: Cluster) -> str:
    reason = unhealthy(cluster) or next(filter(None, map(unsynced_over_http, cluster.members)), "")
    if not reason:
        record("settled")
    return reason


def unsafe(cluster: Cluster, node: Node, departs: bool) -> str:
    """The manual's conditions for discarding a node's disk, or the whole node."""
    if reason := unhealthy(cluster):
        return reason
    reason = unsynced(cluster, node)
    if reason or not cluster.observe(node, fully=True):
        return reason or f"{node.name} does not answer"
    # Earlier releases do not count copies.
    copies, flag = node.status.get("copies"), "safeToRemove" if departs else "safeToWipe"
    return "" if not copies or copies[flag] else f"{node.name} is not {flag}: {copies['reasons']}"
