"""Steps for what happens to a cluster that nobody watches: a member is forgotten, or the disks fill."""

import time
from functools import partial
from typing import TYPE_CHECKING

import membership
from chores import rest
from claims import away
from waiting import insist, unlinked, unready, wait
from wire import now, record

if TYPE_CHECKING:
    from operate import Operator

# Seconds in which a node must notice that it reaches no member.
STRANDED_TIMEOUT = 45


def stay_away(operator: "Operator") -> None:
    """A member misses writes and deletions, and returns after the plan has moved all clocks on."""
    cluster, bulk, rng = operator.cluster, operator.clients.bulk, operator.rng
    rest(operator)
    with away(operator, rng.choice(cluster.members), ("stop", "stop", "pause")) as others:
        for item in rng.sample(bulk.items, len(bulk.items) // 2):
            if item.kind != "vault" or item.writer in others:
                bulk.delete([item], item.writer if item.kind == "vault" else rng.choice(others))
        operator.clients.write(rng, 4, others)
        time.sleep(max(1, cluster.plan["leap"]["at"] + 0.1 - now()))
        # Only the date has moved, and a node counts the age of a deletion from that when it starts.
        for nodes in rng.choice([[others], [[other] for other in others]]):
            cluster.stop(nodes)
            cluster.start(nodes)
        time.sleep(rng.choice([2, 12]))
        bulk.load(others, rng)


def replace_peers(operator: "Operator") -> None:
    """A member is switched off while all others are replaced, and gets writes when it returns."""
    cluster, rng = operator.cluster, operator.rng
    node = membership.join(cluster, rng, "learner")
    rest(operator)
    if not node:
        return
    cluster.stop([node])
    cluster.members.remove(node)
    cluster.absent.append(node)
    try:
        for old in list(cluster.members):
            new = membership.join(cluster, rng, "voter")
            insist(cluster, partial(membership.lacks_vote, cluster, new))
            operator.give_up(old, "leave")
    finally:
        cluster.members.append(cluster.absent.pop())
    cluster.start([node])
    status = operator.clients.bulk.write("gossip", node, 1, 0)[0].status

    def silence() -> str:
        is_explained = cluster.observe(node) and (node.status["healthy"] or node.has_problem("no-member-reachable"))
        return "" if is_explained else "it is not ready, and does not say why"

    wait(cluster, silence, STRANDED_TIMEOUT)
    problems = [problem["kind"] for problem in node.status.get("problems", [])]
    is_linked = not unlinked(cluster)
    record("returned", node=node.name, status=status, is_linked=is_linked, problems=problems)
    for other in [] if is_linked else cluster.members[:-1]:
        node.call("PUT", f"/trust/{other.key}@{other.address}")


def fill_disks(operator: "Operator") -> None:
    """Clients write until they are refused. Then nodes restart, the data is deleted, and writes must succeed again."""
    cluster, bulk, rng = operator.cluster, operator.clients.bulk, operator.rng
    rest(operator)
    kind, size, node = next(iter(bulk.counts)), cluster.plan["bulk_size"], rng.choice(cluster.members)
    was_refused = False
    for _ in range(cluster.plan["capacity"] // size):
        responses = bulk.write(kind, node, cluster.plan["clients"], size)
        is_refused = all(response.status not in (200, 503) for response in responses)
        if is_refused and was_refused:
            break
        was_refused = is_refused
        # A node looks for garbage once a second, and may find room for more.
        time.sleep(1.5 if is_refused else rng.choice([0, 0.1]))
    stopped = [member.name for member in cluster.members if not cluster.observe(member)]
    problems = [problem["kind"] for member in cluster.members for problem in member.status.get("problems", [])]
    record("filled", kind=kind, stopped=stopped, problems=problems)
    nodes = rng.sample(cluster.members, rng.randint(0, len(cluster.members)))
    cluster.stop(nodes, kills=rng.random() < 0.5)
    cluster.start(nodes)
    remaining = bulk.items[2:]

    def undeleted() -> str:
        remaining[:] = bulk.delete(remaining, node)
        return f"{kind}: {len(remaining)} items cannot be deleted; {unready(cluster)}" if remaining else ""

    def refusal() -> str:
        response = bulk.write(kind, node, 1, 0)[0]
        return "" if response.status == 200 else f"{kind}: deleting has made no room: {response.body[:300]!r}"

    insist(cluster, undeleted)
    insist(cluster, refusal)
