"""What the manual tells an operator to wait for, and to do when a node asks for it."""

import time
from collections.abc import Callable

from cluster import Cluster, Node, Stuck
from wire import now, record, shell


def wait(cluster: Cluster, obstacle: Callable[[], str], patience: float = 0) -> str:
    """Polls ever more rarely until there is no obstacle, and returns the last one if it outlasts the patience."""
    patience = patience or cluster.patience
    deadline, pause = cluster.calm_from(patience) + patience, 0.15
    while True:
        # An attempt that a power failure has interrupted can outlast the patience, and proves nothing.
        is_last = now() >= deadline
        if not (reason := obstacle()) or is_last:
            return reason
        time.sleep(min(pause, max(0, deadline - now())))
        pause = min(1.4 * pause, 4)


def insist(cluster: Cluster, obstacle: Callable[[], str]) -> None:
    if reason := wait(cluster, obstacle):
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


def leaderless(cluster: Cluster) -> str:
    unready(cluster)
    return "" if any(node.status.get("leader") for node in cluster.members) else "no leader"


def unlinked(cluster: Cluster) -> str:
    if silent := [node.name for node in cluster.running if not cluster.observe(node, fully=True)]:
        return f"{' '.join(silent)} does not answer"
    for node in cluster.running:
        alive = {member["id"] for member in node.status["members"] if member["status"] == "alive"}
        reached = alive if cluster.plan["max_peers"] else node.status["peers"]
        if missing := [other.name for other in cluster.running if other is not node and other.id not in reached]:
            return f"{node.name} does not reach {' '.join(missing)}"
    return ""


def unsynced(node: Node) -> str:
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
    reason = unhealthy(cluster) or next(filter(None, map(unsynced, cluster.members)), "")
    if not reason:
        record("settled")
    return reason


def unsafe(cluster: Cluster, node: Node, departs: bool) -> str:
    """The manual's conditions for discarding a node's disk, or the whole node."""
    if reason := unhealthy(cluster):
        return reason
    if "commands" in cluster.plan["options"]:
        status, output = cluster.command(node, "sync", node.name)
        reason = f"mesh sync {node.name} fails: {output}" if status != 0 else ""
    else:
        reason = unsynced(node)
    if reason or not cluster.observe(node, fully=True):
        return reason or f"{node.name} does not answer"
    # Earlier releases do not count copies.
    copies, flag = node.status.get("copies"), "safeToRemove" if departs else "safeToWipe"
    return "" if not copies or copies[flag] else f"{node.name} is not {flag}: {copies['reasons']}"
