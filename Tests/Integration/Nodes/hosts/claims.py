"""Steps in which the operator takes a node at its word: that it is ready, has synced, or can be lost."""

import contextlib
import time
from collections.abc import Iterator
from functools import partial
from typing import TYPE_CHECKING

import membership
from chores import count_copies, rest
from cluster import Node, Stuck
from stalls import frozen, stalling
from waiting import HASTY, INSTANT, PROBING, insist, unhealthy, unready, unready_alone, unsynced, wait
from wire import ask, now, position, record

if TYPE_CHECKING:
    from operate import Operator


def load(operator: "Operator") -> None:
    operator.clients.bulk.load(operator.cluster.running, operator.rng)


def await_health(operator: "Operator", node: Node) -> None:
    """Starts a node among slow peers, and counts what it holds when /health first succeeds."""
    cluster, since = operator.cluster, position()
    node.should_run = True
    ask(node.host, "start", node.name, node.executable)
    with stalling(cluster, node, operator.rng):
        insist(cluster, partial(unready_alone, cluster, node), PROBING)
        operator.clients.bulk.count(node, "/health", since)


def prepare_rollout(operator: "Operator") -> None:
    """No probe protects a write that one node alone has acknowledged, so those go only to replaced disks."""
    operator.clients.bulk.drain(operator.cluster.members)
    count_copies(operator)


def replace_disk(operator: "Operator") -> None:
    """Asks nothing but /health, as Kubernetes does."""
    cluster = operator.cluster
    node = operator.pick(cluster.members)
    insist(cluster, partial(unready, cluster))
    cluster.stop([node], kills=operator.rng.random() < 0.3)
    operator.harm(node, "empty")
    await_health(operator, node)
    operator.clients.bulk.drained.discard(node)


def replace_all_disks(operator: "Operator") -> None:
    """Kills the next node at the first success of /health on the last one."""
    cluster = operator.cluster
    insist(cluster, partial(unready, cluster))
    for node in operator.rng.sample(cluster.members, len(cluster.members)):
        cluster.stop([node], kills=True)
        operator.harm(node, "empty", partial_share=0)
        node.should_run = True
        ask(node.host, "start", node.name, node.executable)
        insist(cluster, partial(unready_alone, cluster, node), HASTY)


def write_alone(operator: "Operator") -> None:
    cluster, rng = operator.cluster, operator.rng
    rest(operator)
    node, *others = rng.sample(cluster.members, len(cluster.members))
    cluster.stop(others)
    operator.clients.bulk.load([node], rng)
    cluster.stop([node] if rng.random() < 0.8 else [], kills=rng.random() < 0.5)
    cluster.start([node] if rng.random() < 0.2 else [])
    cluster.start(others)
    insist(cluster, partial(unready, cluster))
    node.should_run = True
    ask(node.host, "start", node.name, node.executable)
    empty_when_ready(operator, node)


def write_apart(operator: "Operator") -> None:
    """The writer is paused, or all others are paused or frozen."""
    cluster, rng = operator.cluster, operator.rng
    rest(operator)
    node, *others = rng.sample(cluster.members, len(cluster.members))
    absent, way = rng.choice([([node], "pause"), ([node], "pause"), (others, "pause"), (others, "freeze")])
    with contextlib.ExitStack() as stack:
        for each in absent:
            stack.enter_context(away(operator, each, (way,)))
        time.sleep(0 if node in absent else 3)
        operator.clients.bulk.load([node], rng)
    empty_when_ready(operator, node)


def empty_when_ready(operator: "Operator", node: Node) -> None:
    cluster = operator.cluster
    insist(cluster, partial(unready, cluster), HASTY)
    cluster.stop([node], kills=True)
    operator.harm(node, "empty", partial_share=0)
    cluster.start([node])


def probe_thawed(operator: "Operator") -> None:
    cluster, rng = operator.cluster, operator.rng
    rest(operator)
    node = rng.choice(cluster.members)
    with away(operator, node, ("freeze",)) as others:
        time.sleep(rng.choice([3, 8]))
        wait(cluster, lambda: "" if others[0].call("GET", "/store/none").status == 404 else "no leader", 10)
        operator.clients.bulk.load(others, rng)
        since = position()
    insist(cluster, partial(unready_alone, cluster, node), INSTANT)
    operator.clients.bulk.count(node, "/health", since)


def add_node(operator: "Operator") -> None:
    cluster = operator.cluster
    insist(cluster, partial(unready, cluster))
    if node := membership.invite(cluster, operator.rng):
        cluster.members.append(node)
        await_health(operator, node)


def replace_node(operator: "Operator") -> None:
    """Removes the oldest node as soon as /health succeeds on its successor."""
    cluster = operator.cluster
    add_node(operator)
    if len(cluster.members) > cluster.plan["size"]:
        insist(cluster, partial(unready, cluster))
        operator.give_up(cluster.members[0], "lose")


@contextlib.contextmanager
def away(operator: "Operator", node: Node, ways: tuple[str, ...] = ("pause", "stop", "freeze")) -> Iterator[list[Node]]:
    """Takes a node offline for the block, which gets the others."""
    cluster, way = operator.cluster, operator.rng.choice(ways)
    record("note", text=f"{way} {node.name}")
    if way == "pause":
        node.is_paused = node.call("POST", "/pause").status != 0
    cluster.stop([node] if way == "stop" else [], kills=operator.rng.random() < 0.5)
    with frozen([node]) if way == "freeze" else contextlib.nullcontext():
        yield [other for other in cluster.members if other is not node]
    cluster.revive()


def catch_up(operator: "Operator") -> None:
    """A node misses many writes, and then syncs."""
    cluster, bulk, rng = operator.cluster, operator.clients.bulk, operator.rng
    rest(operator)
    node = rng.choice(cluster.members)
    with away(operator, node, ("pause", "pause", "stop", "freeze")) as others:
        wait(cluster, lambda: "" if others[0].call("GET", "/store/none").status == 404 else "no leader", 10)
        bulk.load(others, rng)

    def obstacle() -> str:
        since = position()
        if not (reason := unsynced(cluster, node)):
            bulk.count(node, "sync", since)
        return reason

    with stalling(cluster, node, rng) if rng.random() < 0.5 else contextlib.nullcontext():
        insist(cluster, obstacle)


def sync_without(operator: "Operator") -> None:
    """A sync that is told to do without a follower does not wait for it, although that keeps its links."""
    cluster = operator.cluster
    rest(operator)
    silent, node = operator.rng.sample([each for each in cluster.members if each.status["leader"] != each.id], 2)
    with frozen([silent]):
        status, output = cluster.command(node, "sync", node.name, "--without", silent.id)
    if status != 0:
        raise Stuck(f"mesh sync {node.name} --without {silent.name} fails: {output}")


def may_lose(operator: "Operator", node: Node, part: str) -> bool:
    """Asks the command twice, perhaps among slow peers, right after writes that only this node may have."""
    cluster, rng = operator.cluster, operator.rng
    rest(operator)
    operator.clients.bulk.drain([node])
    words = ["status", node.name, "--can-lose", part]
    with stalling(cluster, node, rng) if rng.random() < 0.5 else contextlib.nullcontext():
        operator.clients.write(rng, 3, [node])
        if cluster.command(node, *words)[0] == 0:
            cluster.stop([node], kills=True)
            return True
    rest(operator)
    return cluster.command(node, *words)[0] == 0


def lose_disk(operator: "Operator") -> None:
    """A node whose disk the cluster can lose becomes ready without it."""
    node = operator.pick(operator.cluster.members)
    if may_lose(operator, node, "disk"):
        operator.cluster.stop([node])
        operator.harm(node, "empty", partial_share=0)
        insist(operator.cluster, partial(unhealthy, operator.cluster))


def lose_node(operator: "Operator") -> None:
    """A node that the cluster can lose can be removed and replaced without its key."""
    cluster = operator.cluster
    node = operator.pick(cluster.members)
    if may_lose(operator, node, "node"):
        operator.give_up(node, "lose")
        insist(cluster, lambda: "" if membership.join(cluster, operator.rng) else "no node can join")


def elect_unheard(operator: "Operator") -> None:
    """After a restart of all nodes, the first leader's peers fall silent before they have acknowledged its entry."""
    cluster = operator.cluster
    rest(operator)
    since = position()
    cluster.stop(cluster.members, kills=operator.rng.random() < 0.5)
    cluster.start(cluster.members)
    leaders: list[Node] = []

    def leaderless() -> str:
        leaders.extend(node for node in cluster.members if cluster.observe(node) and node.status["leader"] == node.id)
        return "" if leaders else "no leader"

    insist(cluster, leaderless, INSTANT)
    with frozen([node for node in cluster.members if node is not leaders[0]]):
        if not wait(cluster, partial(unready_alone, cluster, leaders[0]), 5, PROBING):
            operator.clients.bulk.count(leaders[0], "/health", since)


def roll_back_unheard(operator: "Operator") -> None:
    """A rolled-back voter starts beside those that have missed its last writes, while the others are silent."""
    cluster, rng = operator.cluster, operator.rng
    rest(operator)
    node = rng.choice(cluster.members)
    others = rng.sample([other for other in cluster.members if other is not node], len(cluster.members) - 1)
    behind, witnesses = others[: len(others) // 2], others[len(others) // 2 :]
    cluster.stop(behind)
    operator.take_snapshot(node)
    insist(cluster, partial(unready, cluster))
    operator.clients.write(rng, 6)
    cluster.stop([node], kills=rng.random() < 0.5)
    with frozen(witnesses):
        operator.harm(node, "roll-back")
        cluster.start([node, *behind])
        end = now() + rng.choice([4, 8, 15])
        while now() < end:
            time.sleep(2)
            operator.clients.read(rng, [node, *behind])
