"""Generates the plan of one run from a seed: a cluster, an operator's steps, and the rounds of faults.

Each seed enables only some kinds of data and steps (Groce et al., "Swarm testing", ISSTA 2012).
"""

import math
import random
from typing import Any

Plan = dict[str, Any]
Step = dict[str, Any]

# The share of the plans that have each kind of data, and each behaviour of clients.
KINDS = {"store": 0.65, "gossip": 0.45, "channel": 0.65, "closed": 0.35, "document": 0.25, "dht": 0.65, "vault": 0.5}
OPTIONS = {
    "deletes": 0.7,
    "expiry": 0.7,
    "immutable": 0.6,
    "few-copies": 0.2,
    "large": 0.3,
    "checkpoints": 0.7,
    "commands": 0.3,
    "lifetimes": 0.5,
    "own-channels": 0.3,
    "learners": 0.3,
    "interruptions": 0.3,
}
# The share of the plans that use each feature that released nodes lack.
FEATURES = {"regions": 0.5, "vault-expiry": 0.7, "group-messages": 0.8, "entry-times": 0.8}
# The weights of the steps. The harmless ones discard no disk and take no node out.
HARMLESS = {"stop": 3, "start": 2, "restart": 2, "pause": 3, "sync": 2, "move": 1, "join": 1, "backup": 2}
HARMFUL = {"empty": 5, "roll-back": 4, "corrupt": 2, "leave": 4, "remove": 3, "revoke": 1}
# The steps in which a new node may join.
ARRIVALS = {"join", "watch-newcomer", "leave", "remove", "revoke", "recover", "replace-creator", "cut-departure"}
ARRIVALS |= {"leave-beside-failure", "add-node", "replace-node", "replace-peers"}
# About the virtual time that a step takes, so that the faults fall among the steps.
SECONDS_PER_STEP = 1.5
# How many items of each kind take several rounds to transfer. A refill asks for 64 at a time.
BULK = {"store": 200, "gossip": 300, "channel": 100, "dht": 140, "vault": 70}


def generate(seed: int, has_old: bool = False) -> Plan:
    """With an old release, the cluster begins with some or all nodes on it, and is upgraded one node at a time."""
    # Every third seed strains a cluster, and the others cause accidents. Each family numbers its own plans, so that
    # a new theme in one leaves those of the other as they are.
    is_strain = seed % 3 == 0
    number = seed // 3 if is_strain else seed - seed // 3
    rng = random.Random(f"strain {number}" if is_strain else number)
    themes = {mixed: 20, ambush: 8, maintenance: 26, incidents: 28, chore: 4, relocation: 5, haste: 5, crowd: 4}
    themes |= {ambush: 0, incidents: 32, chore: 0, crowd: 0} if has_old else {}
    if is_strain:
        themes = {rollout: 26, outage: 14, approval: 12, busy: 10, archive: 12, unheard: 6, absence: 8}
        themes |= {stranding: 4, shortage: 8}
    theme = rng.choices(list(themes), list(themes.values()))[0]
    # A draw of its own keeps the plans of the other seeds, among which are those that find the mutants.
    theme = sprint if is_strain and random.Random(f"sprint {number}").random() < 0.06 else theme
    if is_strain and not has_old and random.Random(f"rare {number}").random() < 0.05:
        theme = excuse if number % 3 == 2 else reuse
    if is_strain and not has_old and random.Random(f"slip {number}").random() < 0.06:
        theme = misspelling if number % 3 == 0 else silence
    if is_strain and not has_old and random.Random(f"election {number}").random() < 0.04:
        theme = election
    if is_strain and not has_old and random.Random(f"return {number}").random() < 0.09:
        theme = [comeback, thaw, comeback, pardon][number % 4]
    if is_strain and not has_old and random.Random(f"broadcasts {number}").random() < 0.04:
        theme = burst
    is_bft = not is_strain and theme not in (crowd, haste, ambush, chore) and rng.random() < 0.18
    size = rng.choices([3, 4, 5, rng.randint(6, 8)], [75 * (theme is not haste), 11, 10, 4 * (theme is mixed)])[0]
    size = rng.randint(9, 14) if theme is crowd else min(max(size, 4), 7) if is_bft else size
    plan: Plan = {
        "seed": seed,
        "number": number,
        "theme": theme.__name__,
        "size": size,
        "bft": is_bft,
        "max_peers": rng.randint(4, 6) if not is_bft and rng.random() < (0.5 if size > 4 else 0.15) else 0,
        "careful": rng.random() < {incidents: 0.25, maintenance: 0.55, haste: 0, ambush: 0}.get(theme, 0.7),
        "kinds": list(KINDS) if has_old else subset(rng, KINDS),
        "options": subset(rng, OPTIONS),
        "old": rng.choice([size, rng.randint(1, size)]) if has_old else 0,
        # How many clients of each kind work at once, and a factor for their numbers of keys and requests.
        "clients": rng.choice([1, 1, 2, 3]),
        "load": 1,
        "is_patient": rng.random() < 0.1,
        "has_slow_timers": rng.random() < 0.85,
        "segment": rng.choice([8192, 32768, 262144]),
        # In milliseconds, and in KiB/s or 0 for no limit.
        "latency": rng.choices([1, 8, 40], [6, 3, 1])[0],
        "bandwidth": rng.choice([0, 0, 0, 1024]),
        # The DHT's quota in bytes, or 0 for the default.
        "quota": 0,
        "timeline": [f'at 0s fault "short transfers" on n{rng.randint(1, size)}'] if rng.random() < 0.25 else [],
        # The latency and bandwidth between nodes, if they are farther from each other than from the operator.
        "peer_latency": 0,
        "peer_bandwidth": 0,
        # How many items of each kind one load writes, their size, and whether more are written during the steps.
        "bulk": {},
        "bulk_size": 0,
        "has_traffic": False,
        # The bytes of each disk, and how many founders are admins; 0 for no limit.
        "capacity": 0,
        "admins": 0,
        # When the clocks of all nodes move on, and by how many days.
        "leap": None,
        # When one clock is wrong, on which host, for how many seconds and by how many hours.
        "wrong_clock": None,
        "features": subset(random.Random(f"features {seed}"), FEATURES),
        # A node that starts from this time on gets one of three regions.
        "regions_from": random.Random(f"regions {seed}").choice([0, 0, 2]),
    }
    if is_strain:
        strain(rng, plan)
    steps = theme(rng, plan)
    size = plan["size"]
    # Up to three nodes of this release all join a channel by themselves.
    plan["joins_channel"] = has_old or theme is not comeback and (theme is not outage or size > 3)
    plan["old"] = min(plan["old"], size)
    if "roll-back" in (actions := [step["do"] for step in steps]):
        snapshot = make_step(rng, "snapshot", True, steps[actions.index("roll-back")]["rolling"])
        steps.insert(rng.randint(0, actions.index("roll-back")) // 2, snapshot)
    plan["steps"] = [make_step(rng, "write", True), *upgrade(rng, plan), *steps]
    plan["hosts"] = size + min(2, sum(action in ARRIVALS for action in actions)) + (theme is stranding)
    # These take a Byzantine voter out, or may end in a recovery.
    plan["hosts"] = max(plan["hosts"], size + (is_bft or not plan["careful"]))
    plan["hosts"] += any(step["do"] in ("join-old", "join-late") for step in plan["steps"])
    has_faults = rng.random() < (0.9 if theme is mixed else 0.35)
    # Whether the clients are web pages of another origin.
    plan["has_origin"] = rng.random() < 0.03
    plan["until"] = SECONDS_PER_STEP * len(plan["steps"]) + 4
    # A round of 9 s allows a fault of 8 s, the longest that the operator's timeouts allow for.
    plan.setdefault("rounds", math.ceil((plan["until"] - 2.5) / rng.choice([3, 4, 9])) if has_faults else 0)
    own = random.Random(f"clock {seed}")
    if not has_old and not plan["leap"] and theme in (mixed, maintenance, incidents, archive) and own.random() < 0.25:
        start, hours = round(own.uniform(2, plan["until"] - 3), 1), own.choice([2, 48, 720, -2, -720])
        plan["wrong_clock"] = {"at": start, "host": own.randint(1, size), "for": own.choice([3, 8]), "hours": hours}
    return plan


def subset(rng: random.Random, shares: dict[str, float]) -> list[str]:
    return [name for name, share in shares.items() if rng.random() < share] or [rng.choice(list(shares))]


def make_step(rng: random.Random, action: str, is_careful: bool, is_rolling: bool = False) -> Step:
    """A step has its own seed for its details, so it keeps them when shrinking drops another step."""
    return {"do": action, "careful": is_careful, "rolling": is_rolling, "seed": rng.getrandbits(24)}


def draw(rng: random.Random, plan: Plan, weights: dict[str, int], count: int) -> list[Step]:
    # Byzantine consensus refuses these commands.
    refused = ["leave", "revoke", "recover"] if plan["bft"] else ["recover"] if plan["careful"] else []
    actions = rng.choices(list(weights), [weight * (name not in refused) for name, weight in weights.items()], k=count)
    return [make_step(rng, action, plan["careful"] or rng.random() < 0.2) for action in actions]


def mixed(rng: random.Random, plan: Plan) -> list[Step]:
    """Some of all steps, in any order."""
    weights = HARMLESS | HARMFUL | {"recover": 1}
    weights = {name: weights[name] for name in subset(rng, dict.fromkeys(weights, 0.4))}
    return draw(rng, plan, weights | {"write": 1 + sum(weights.values()) // 3}, rng.randint(3, 8))


def maintenance(rng: random.Random, plan: Plan) -> list[Step]:
    """The same harm to one node after the other, perhaps while one is away, or with data that takes seconds to copy."""
    action = draw(rng, plan, HARMFUL | {"empty": 7, "leave": 8}, 1)[0]["do"]
    if rng.random() < (0.5 if action == "empty" else 0.1) and not plan["old"]:
        plan |= {"load": 3, "bandwidth": 256, "options": [*plan["options"], "large"], "kinds": plan["kinds"][-2:]}
    actions = [action] * plan["size"]
    if not plan["careful"] and rng.random() < 0.8:
        # It misses many writes of few kinds, so that a warning about one kind does not excuse the loss of another.
        actions[0] = "stop"
        plan |= {"load": 3, "kinds": plan["kinds"] if plan["old"] else plan["kinds"][-2:]}
        if "dht" in plan["kinds"] and not plan["old"] and rng.random() < 0.5:
            # More keys than the nodes can republish between two steps.
            plan |= {"load": 24, "kinds": ["dht"], "options": [name for name in plan["options"] if name != "large"]}
    elif action in ("leave", "remove") and "dht" in plan["kinds"] and not plan["old"] and rng.random() < 0.3:
        plan |= {"quota": 1 << 20, "options": [name for name in plan["options"] if name != "large"]}
        actions.insert(0, "fill")
    elif action == "empty" and plan["careful"] and plan["bandwidth"] == 256 and "vault" in plan["kinds"]:
        actions.insert(0, "fill")
    rolling = [make_step(rng, action, plan["careful"], is_rolling=True) for action in actions]
    return draw(rng, plan, HARMLESS | {"write": 8}, rng.randint(0, 1)) + rolling


def incidents(rng: random.Random, plan: Plan) -> list[Step]:
    """A few accidents with disks."""
    return draw(rng, plan, {"empty": 6, "roll-back": 6, "corrupt": 1, "sync": 1, "backup": 1}, rng.randint(1, 3))


def relocation(rng: random.Random, plan: Plan) -> list[Step]:
    """Nodes join and move, so that no settings name all addresses."""
    return draw(rng, plan, {"join": 1}, 1) + draw(rng, plan, {"move": 4, "restart": 3, "join": 2, "stop": 1}, 3)


def haste(rng: random.Random, plan: Plan) -> list[Step]:
    """A command for a node that has lost data, before it has met its peers over a slow network."""
    plan["latency"] = 40
    return [make_step(rng, "sync", True), make_step(rng, "hurry", False)]


def ambush(rng: random.Random, plan: Plan) -> list[Step]:
    """An accident or a question in the short time during which an operation is half done."""
    action = rng.choice(["cut-checkpoint", "harm-outsider", "roll-back-followers", "watch-newcomer", "stop-failing"])
    plan |= {"careful": action not in ("cut-checkpoint", "roll-back-followers"), "latency": rng.choice([8, 40])}
    if action == "cut-checkpoint":
        plan |= {"latency": 40, "kinds": ["channel"], "options": ["checkpoints"]}
    elif action == "harm-outsider":
        plan["kinds"] = [rng.choice(["closed", "document"])]
    elif action == "watch-newcomer":
        # Enough data that the refill takes seconds.
        plan |= {"quota": 1 << 20, "bandwidth": 256, "kinds": ["dht"], "options": [], "max_peers": rng.choice([0, 4])}
    elif action == "stop-failing":
        # Late enough for the steps before it. A clock jumps by at most 1,000 hours.
        fault = f"at 7s {rng.choice(['failed fsync', 'disk full'])} on n{rng.randint(1, plan['size'])} for 3s"
        plan |= {"timeline": [*plan["timeline"], fault], "rounds": 0}
        if "learners" in plan["options"]:
            plan |= {"latency": 8, "bandwidth": 0}
            return [make_step(rng, "leave-beside-failure", True)]
    before = {"harm-outsider": "write", "stop-failing": "write", "watch-newcomer": "fill"}.get(action, "snapshot")
    return [make_step(rng, before, True, is_rolling=True), make_step(rng, action, plan["careful"])]


def chore(rng: random.Random, plan: Plan) -> list[Step]:
    """A task of several steps, which a random mix would hardly ever put in that order."""
    action = rng.choice(["replace-creator", "expel-absent", "cut-departure", "back-up-alone", "overwrite", "empty"])
    if action == "empty":
        # The other nodes know of the values whose only copy is lost.
        plan |= {"careful": False, "kinds": ["dht"], "options": ["few-copies"], "load": 3, "is_patient": True}
        return [make_step(rng, "sync", True), make_step(rng, action, False, is_rolling=True)]
    kinds = {"replace-creator": ["closed"], "expel-absent": [rng.choice(["closed", "document"])]}
    kinds["overwrite"] = ["vault"]
    plan |= {"careful": action != "cut-departure", "kinds": kinds.get(action, ["store", "gossip"])}
    plan |= {"latency": 40} if action == "cut-departure" else {"bandwidth": 0}
    return [make_step(rng, action, plan["careful"]), make_step(rng, "write", True)]


def crowd(rng: random.Random, plan: Plan) -> list[Step]:
    """A short run of more nodes than an item has replicas, with enough keys to fall on many sets of them."""
    plan |= {"load": 4, "kinds": sorted({"dht", rng.choice(plan["kinds"])})}
    plan["options"] = [option for option in plan["options"] if option != "large"]
    second = {"pause": 4, "empty": 2, "join": 1, "leave": 1, "remove": 1}
    return draw(rng, plan, {"pause": 3, "stop": 1}, 1) + draw(rng, plan, second, 1)


def strain(rng: random.Random, plan: Plan) -> None:
    """Few kinds of data, and a careful operator who is close enough to see a node between two of its round trips."""
    plan |= {"careful": True, "rounds": 0, "latency": 1, "bandwidth": 0, "peer_latency": rng.choice([8, 40, 40])}
    plan["kinds"] = plan["kinds"] if plan["old"] else [rng.choice(plan["kinds"])]
    plan["options"] = [name for name in plan["options"] if name not in ("few-copies", "large", "lifetimes")]


def careful_steps(rng: random.Random, *actions: str) -> list[Step]:
    return [make_step(rng, action, True, is_rolling=True) for action in actions]


def add_bulk(rng: random.Random, plan: Plan, kinds: list[str]) -> None:
    kind = rng.choice(kinds)
    plan |= {"bulk": {kind: BULK[kind]}, "bulk_size": rng.choice([0, 3000]), "segment": 262144}
    plan |= {"peer_bandwidth": rng.choice([0, 256]), "has_traffic": rng.random() < 0.5}


def keep_kinds(plan: Plan, *kinds: str) -> None:
    plan["kinds"] = [kind for kind in plan["kinds"] if kind in kinds] or [kinds[0]]


def rollout(rng: random.Random, plan: Plan) -> list[Step]:
    """An operator who trusts only /health replaces disks or nodes among slow peers."""
    action = rng.choices(["replace-disk", "replace-node", "add-node"], [6, 1, 3])[0]
    # A closed channel may have a single member, and the vault needs the keys of its owners.
    kinds = ["store", "gossip", "dht", *(["channel", "vault"] if action == "replace-disk" else [])]
    keep_kinds(plan, *kinds)
    add_bulk(rng, plan, [*kinds, "store", "dht"])
    count = 1 if action == "add-node" else rng.choice([1, 2, 3])
    return careful_steps(rng, "load", "prepare-rollout", *[action] * count)


def sprint(rng: random.Random, plan: Plan) -> list[Step]:
    """The same operator with so little data that a refill takes less time than a change of the voters."""
    keep_kinds(plan, "store", "dht")
    return careful_steps(rng, "count-copies", "replace-all-disks")


def election(rng: random.Random, plan: Plan) -> list[Step]:
    """All nodes restart, and the followers freeze at the moment of the election."""
    keep_kinds(plan, "store")
    add_bulk(rng, plan, ["store"])
    return careful_steps(rng, "load", "elect-unheard")


def comeback(rng: random.Random, plan: Plan) -> list[Step]:
    """One node takes writes alone. All then return in any order, and it loses its disk as soon as all are ready."""
    kind = rng.choice(["channel", "channel", "gossip"])
    plan |= {"bulk": {kind: rng.choice([1, BULK[kind]])}, "bulk_size": rng.choice([0, 3000]), "segment": 262144}
    plan["peer_bandwidth"] = rng.choice([0, 256])
    keep_kinds(plan, "store")
    return careful_steps(rng, "write-alone" if plan["number"] % 4 == 0 else "write-apart")


def thaw(rng: random.Random, plan: Plan) -> list[Step]:
    """A node is probed at the moment at which it thaws."""
    keep_kinds(plan, "store")
    add_bulk(rng, plan, ["store"])
    return careful_steps(rng, "probe-thawed")


def pardon(rng: random.Random, plan: Plan) -> list[Step]:
    """The operator does without a member, while so many others are silent that the command fails."""
    keep_kinds(plan, "store", "gossip")
    plan |= {"size": 5, "timeline": [], "max_peers": 0, "options": []}
    return careful_steps(rng, "excuse-in-vain")


def burst(rng: random.Random, plan: Plan) -> list[Step]:
    """Broadcasts, while one node is paused and others restart."""
    return careful_steps(rng, "broadcast")


def reuse(rng: random.Random, plan: Plan) -> list[Step]:
    """The nodes that have deleted a channel do not return to it, so its next use may have a single copy."""
    plan |= {"kinds": ["channel"], "options": [], "timeline": []}
    return careful_steps(rng, "reuse-name")


def excuse(rng: random.Random, plan: Plan) -> list[Step]:
    plan |= {"timeline": [], "max_peers": 0}
    return careful_steps(rng, "sync-without")


def misspelling(rng: random.Random, plan: Plan) -> list[Step]:
    keep_kinds(plan, "channel")
    return careful_steps(rng, "misspell")


def silence(rng: random.Random, plan: Plan) -> list[Step]:
    keep_kinds(plan, "store", "gossip", "dht")
    return careful_steps(rng, "empty-among-silent")


def outage(rng: random.Random, plan: Plan) -> list[Step]:
    add_bulk(rng, plan, [*BULK, "dht"])
    return careful_steps(rng, "catch-up")


def approval(rng: random.Random, plan: Plan) -> list[Step]:
    """The operator destroys whatever `mesh status --can-lose` approves."""
    if rng.random() < 0.3:
        plan |= {"bft": True, "size": 4, "max_peers": 0}
    action = "lose-disk" if plan["bft"] else rng.choice(["lose-disk", "lose-node"])
    plan["admins"] = rng.randint(0, 2) if action == "lose-node" else 0
    return [make_step(rng, action, True)]


def busy(rng: random.Random, plan: Plan) -> list[Step]:
    """Ordinary steps and faults, during which clients go on writing."""
    plan |= {"bulk": dict.fromkeys(["store", "gossip", "dht"], 0), "has_traffic": True}
    del plan["rounds"]
    return draw(rng, plan, HARMFUL | {"restart": 2, "move": 1, "join": 1, "backup": 4}, 2)


def archive(rng: random.Random, plan: Plan) -> list[Step]:
    """A backup of channels that not every node has, and a restore on one node that others join."""
    plan["kinds"] = plan["kinds"] if plan["old"] else [rng.choice(["channel", "closed", "document"])]
    plan["options"] += ["small-groups", "regrowth"]
    return careful_steps(rng, "write", "count-copies", "backup")


def unheard(rng: random.Random, plan: Plan) -> list[Step]:
    keep_kinds(plan, "store")
    plan["size"] = 3 if plan["size"] == 4 else plan["size"]
    return careful_steps(rng, "roll-back-unheard")


def absence(rng: random.Random, plan: Plan) -> list[Step]:
    """A member is away for less or more than the ten days for which the gossip state remembers a deletion."""
    plan["bulk"] = {"gossip": 6, rng.choice(["store", "dht", "vault"]): 4}
    # Late enough for the steps before it. A clock jumps by at most 1,000 hours.
    plan["leap"] = {"at": 12 + 10 * plan["old"], "days": rng.choice([7, 14, 21, 40])}
    return careful_steps(rng, "load", "stay-away")


def stranding(rng: random.Random, plan: Plan) -> list[Step]:
    keep_kinds(plan, "store", "gossip")
    plan |= {"size": rng.choice([2, 2, 3]), "timeline": [], "options": ["deletes"], "peer_latency": 8}
    return careful_steps(rng, "replace-peers")


def shortage(rng: random.Random, plan: Plan) -> list[Step]:
    """Disks of one size, which fill together."""
    kind = rng.choice(["store", "store", "gossip", "dht", "vault"])
    plan |= {"bulk": {kind: 0}, "bulk_size": 60_000 if kind == "dht" else rng.choice([100_000, 250_000])}
    plan |= {"capacity": rng.choice([8, 12]) << 20, "peer_latency": 1, "segment": rng.choice([32768, 262144])}
    return careful_steps(rng, "fill-disks")


def upgrade(rng: random.Random, plan: Plan) -> list[Step]:
    actions = []
    for _ in range(plan["old"]):
        actions += ["upgrade", "write", rng.choice(["restart", "pause", "sync"])]
    steps = [make_step(rng, action, True) for action in actions]
    # Its broadcasts pass between the builds, just before the last upgrade.
    own = random.Random(f"burst {plan['seed']}")
    if steps and plan["size"] > 2 and own.random() < 0.3:
        steps.insert(-3, make_step(own, "broadcast", True))
    # A Byzantine voter that is no founder is known only from the log, and is upgraded last.
    own = random.Random(f"newcomer {plan['seed']}")
    if steps and plan["bft"] and own.random() < 0.5:
        steps = [make_step(own, "join-old", True), *steps, make_step(own, "upgrade", True)]
        # A node then links with the founders before it has read that log.
        plan |= {"latency": 1, "longest_sync": 40}
    # Somebody installs the old release on a new machine, when the others already use the new features.
    elif steps and plan["seed"] % 3 and not plan["bft"] and own.random() < 0.4:
        steps += [make_step(own, action, True) for action in ("write", "write", "join-late", "upgrade")]
        plan["features"] = sorted({*plan["features"], "vault-expiry"})
    return steps


def describe(plan: Plan) -> str:
    cluster = f"{plan['size']} {'BFT' if plan['bft'] else 'Raft'} nodes"
    cluster += " in an overlay" if plan["max_peers"] else ""
    cluster += f", {plan['old']} of the old release" if plan["old"] else ""
    cluster += ", a wrong clock" if plan["wrong_clock"] else ""
    kinds = " ".join(dict.fromkeys([*plan["kinds"], *plan["bulk"]]))
    return f"{plan['theme']}, {cluster}, {'careful' if plan['careful'] else 'careless'}, {kinds}"
