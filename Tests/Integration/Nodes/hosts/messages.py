"""Steps in which the operator depends on what a node or a command says: after a typo, or when a node is not ready."""

import contextlib
import random
from functools import partial
from typing import TYPE_CHECKING

from channels import OPEN
from chores import rest
from claims import away
from stalls import frozen
from waiting import unready_alone, wait
from wire import record

if TYPE_CHECKING:
    from operate import Operator

# The commands that read an item of each kind. A channel's stream is "log".
READS = {
    "store": ["propose {node} get {name}"],
    "gossip": ["get {node} {name}"],
    "dht": ["dht get {node} {name}"],
    "vault": ["vault get {node} {name}"],
    "document": ["vault read {node} {name}"],
    "closed": ["channel read {node} {name} log --creator self", "channel status {node} {name} --creator self"],
    "channel": ["channel read {node} {name} log", "channel read {node} {name} log counter"],
}
READS["channel"] += [f"channel {action} {{node}} {{name}}" for action in ("read", "list", "status", "members")]
# Seconds in which a node must have named whom it waits for: a question's timeout and the grace period, three times.
NAMING_TIMEOUT = 20


def typo(name: str, rng: random.Random) -> str:
    """Swaps two neighbouring characters, or doubles one."""
    at = rng.randrange(len(name) - 1)
    return name[:at] + rng.choice([name[at + 1] + name[at], name[at] + name[at : at + 2]]) + name[at + 2 :]


def misspell(operator: "Operator") -> None:
    """Reads every kind of data under a name that nobody has written."""
    cluster, rng = operator.cluster, operator.rng
    rest(operator)
    for kind, commands in READS.items():
        for command in commands:
            node = rng.choice(cluster.members)
            words = command.format(node=node.name, name=typo(rng.choice(OPEN), rng)).split()
            status, output = cluster.command(node, *words)
            record("misspelt", kind=kind, words=words, status=status, text=output[:300])


def empty_among_silent(operator: "Operator") -> None:
    """A node gets a new disk while some of its peers, perhaps a majority, are offline."""
    cluster, rng = operator.cluster, operator.rng
    rest(operator)
    node, *others = rng.sample(cluster.members, len(cluster.members))
    silent = others[: rng.randint(1, len(others))]
    cluster.stop([node])
    operator.harm(node, "empty", partial_share=0)

    def texts() -> list[str]:
        return [problem["text"] for problem in node.status.get("problems", [])]

    def silence() -> str:
        is_explained = cluster.observe(node) and all(any(each.id in text for text in texts()) for each in silent)
        return "" if is_explained else "it does not name them"

    with contextlib.ExitStack() as stack:
        way = rng.choice(["stop", "freeze"])
        for each in silent:
            stack.enter_context(away(operator, each, (way,)))
        cluster.start([node])
        wait(cluster, silence, NAMING_TIMEOUT)
        ids = [each.id for each in silent]
        record("waiting", node=node.name, is_ready=bool(node.status.get("healthy")), silent=ids, problems=texts())


def excuse_in_vain(operator: "Operator") -> None:
    """A node with a new disk is told to do without a member, while its cluster has no majority."""
    cluster, rng = operator.cluster, operator.rng
    rest(operator)
    node, excused, *others = rng.sample(cluster.members, len(cluster.members))
    cluster.stop([node])
    operator.harm(node, "empty", partial_share=0)
    with frozen([excused]):
        with frozen(others[:2]):
            cluster.start([node])
            wait(cluster, lambda: "" if cluster.observe(node) and excused.id in str(node.status) else "no name", 20)
            status, output = cluster.command(node, "sync", node.name, "--without", excused.id)
        is_ready = not wait(cluster, partial(unready_alone, cluster, node), NAMING_TIMEOUT)
        record("excused", node=node.name, member=excused.id, status=status, text=output[:600], is_ready=is_ready)
