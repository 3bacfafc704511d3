"""Steps of a plan that consist of several actions in a fixed order."""

import time
from functools import partial
from typing import TYPE_CHECKING

import audit
from channels import Channel
from waiting import insist, unhealthy, unready, unsettled, wait
from wire import ask, now, record

if TYPE_CHECKING:
    from operate import Operator

# Several times the bytes that one step of a snapshot writes.
HUGE = 4 << 20


def rest(operator: "Operator") -> None:
    operator.outlast_faults()
    insist(operator.cluster, lambda: unsettled(operator.cluster))


def count_copies(operator: "Operator") -> None:
    rest(operator)
    audit.count_copies(operator.cluster, operator.clients)


def reuse_name(operator: "Operator") -> None:
    """Deletes a channel on all its members, and later writes to that name again."""
    cluster, kind, rng = operator.cluster, operator.clients.kinds[0], operator.rng
    name, author = "reused", rng.choice(cluster.members)
    author.call("POST", f"/channels/{name}/log", b"first")
    rest(operator)
    query = "everywhere" if cluster.plan["number"] % 2 and not cluster.plan["bft"] else "force"
    while holders := [node for node in cluster.members if name in (node.call("GET", "/channels").json() or [])]:
        for node in holders:
            node.call("DELETE", f"/channels/{name}?{query}")
        time.sleep(rng.choice([0.5, 3]))
    others, kind.channels = kind.channels, [Channel(name, author=rng.choice(cluster.members))]
    kind.write(kind.channels[0].author, rng)
    kind.channels = others + kind.channels
    audit.count_copies(cluster, operator.clients)


def replace_creator(operator: "Operator") -> None:
    """Replaces the creator of a closed channel, and gives the channel to the nodes that lack it."""
    cluster, kind = operator.cluster, operator.clients.kinds[0]
    for channel in [channel for channel in kind.channels if channel.creator in channel.members][:1]:
        operator.join_step()
        operator.take_out(channel.creator, operator.rng.choice(["leave", "remove", "revoke"]))
        rest(operator)
        for node in cluster.members if kind.heirs(channel) else []:
            if node not in (*channel.members, *channel.removed, channel.creator):
                insist(cluster, partial(kind.add_with_key, channel, node))


def expel_absent(operator: "Operator") -> None:
    """Removes a writer that is stopped right after the sync."""
    operator.outlast_faults()
    operator.cluster.start(operator.clients.expel(operator.rng, is_absent=True))
    time.sleep(audit.WARNING_DELAY)


def cut_departure(operator: "Operator") -> None:
    """Kills a leaving node ever later, until the others have removed it, and then empties its disk."""
    cluster, rng = operator.cluster, operator.rng
    operator.join_step()
    rest(operator)
    node = rng.choice(cluster.members)
    other = next(member for member in cluster.members if member is not node)
    cluster.was_careless = True
    record("haste", node=node.name)
    # The removal takes about four hops before the revocation follows.
    delay, step = rng.uniform(0, 0.1), 0.002 * cluster.plan["latency"]
    while cluster.observe(other, fully=True) and node.id in other.status["voters"]:
        insist(cluster, lambda: unhealthy(cluster))
        delay += step
        cluster.command(node, "leave", node.name, kill_after=delay)
        cluster.stop([node])
        time.sleep(0.3)
    time.sleep(rng.choice([0, 3]))
    if node.key.encode() not in other.call("GET", "/peers").body:
        operator.discard(node, "leave", can_answer=True)
        return cluster.members.remove(node)
    operator.harm(node, "empty", partial_share=0)
    if reason := wait(cluster, lambda: unhealthy(cluster), 40):
        record("unrepaired", text=reason)


def leave_beside_failure(operator: "Operator") -> None:
    """A node leaves as the disk of another begins to fail, and then all that are left are restarted."""
    cluster = operator.cluster
    operator.join_step()
    for fault in cluster.plan["faults"]:
        node = operator.rng.choice([node for node in cluster.members[:3] if node.host != fault["host"]])
        if len(cluster.members) > 3 and operator.may_discard(node, departs=True):
            time.sleep(max(0, fault["at"] - now() - operator.rng.uniform(0, 0.1)))
            if cluster.command(node, "leave", node.name)[0] == 0:
                record("left", id=node.id)
                cluster.stop([node])
                operator.discard(node, "leave", can_answer=True)
                cluster.members.remove(node)
                cluster.last_departure = now()
            cluster.stop(cluster.members, kills=True)
            cluster.await_calm(0)
            cluster.revive()


def back_up_alone(operator: "Operator") -> None:
    """After an outage only one node returns. Its backup cannot be confirmed, but has all that the node had."""
    cluster = operator.cluster
    rest(operator)
    cluster.stop(cluster.members, kills=operator.rng.random() < 0.5)
    node = operator.rng.choice(cluster.members)
    cluster.start([node])
    if cluster.command(node, "backup", node.name, "alone.backup", "--timeout", "2s")[0] == 1:
        audit.note_backup(node, "alone.backup", is_complete=False)
        operator.backup = node, "alone.backup", False
    cluster.revive()
    wait(cluster, lambda: unready(cluster))


def overwrite(operator: "Operator") -> None:
    """Overwrites one large object of the vault, and measures the folders."""
    cluster = operator.cluster
    rest(operator)
    operator.clients.kinds[0].overwrite(operator.rng.choice(cluster.members), HUGE, 12)
    for node in cluster.members:
        output = ask(node.host, "run", "/usr/bin/du", ["-sb", f"{node.name}/log"])[1]
        record("usage", node=node.name, size=int(output.splitlines()[-1].split()[0]), live=HUGE)
