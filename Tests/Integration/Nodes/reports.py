"""Which problems and which outputs of commands tell an operator that data of some kind may be lost."""

import re
from typing import Any

EVERYTHING = frozenset(["store", "gossip", "channel", "closed", "document", "dht", "vault"])
CHANNELS = frozenset(["channel", "closed", "document"])
VAULT = frozenset(["vault", "document"])

# Problems that assert a loss, or a second history. None of them is true in a cluster with a careful operator.
LOSSES = {
    "writes-may-be-lost": frozenset(["store"]),
    "log-diverged": frozenset(["store"]),
    "peer-log-diverged": frozenset(["store"]),
    "consensus-diverged": frozenset(["store"]),
    "voter-equivocated": frozenset(["store"]),
    "channel-edits-lost": CHANNELS,
    "channel-edits-withdrawn": CHANNELS,
    "data-left-behind": EVERYTHING,
    "data-lost": EVERYTHING,
}
# Problems that promise a repair. They report a loss only if they remain, or if the operator gives up the repair.
REPAIRS = {
    "log-lost": frozenset(["store"]),
    "gossip-value-incomplete": frozenset(["gossip"]),
    "channel-damaged": CHANNELS,
    "channel-checkpoint-rejected": CHANNELS,
    "channel-members-removed": CHANNELS,
    "service-log-damaged": VAULT | {"dht"},
    "refilling": EVERYTHING,
}
WORDS = {
    r"\bstore\b|\blog\b": frozenset(["store"]),
    r"gossip": frozenset(["gossip"]),
    r"channel|\bedits\b": CHANNELS,
    r"\bdht\b": frozenset(["dht"]),
    r"vault": VAULT,
}


def named(text: str) -> frozenset[str]:
    return frozenset(kind for word, kinds in WORDS.items() if re.search(word, text, re.I) for kind in kinds)


def of_problem(kind: str, subject: str, table: dict[str, frozenset[str]]) -> frozenset[str]:
    """A problem whose subject is a kind of data covers only that one."""
    if kind in table and subject in ("store", "gossip", "channels", "dht", "vault"):
        return named(subject)
    return table.get(kind, frozenset())


def of_event(event: dict[str, Any]) -> frozenset[str]:
    # This warning is about the nodes' whole folders, and says that whatever only they contained is gone.
    if event["event"] == "problem" and event["text"].startswith("a majority of the voters was rolled back"):
        return EVERYTHING
    if event["event"] == "problem":
        return of_problem(event["kind"], event["subject"], LOSSES)
    if event["event"] == "accept":
        return of_problem(event["kind"], event["subject"], REPAIRS)
    if event["event"] != "command" or event["words"][0] not in ("leave", "remove", "keys", "voters", "recover"):
        return frozenset()
    # The operator has agreed to lose whatever only the other nodes have, or cannot tell what it missed.
    if event["words"][0] == "recover" and event["status"] == 0 or event["status"] is None:
        return EVERYTHING
    warnings = "\n".join(line for line in event["text"].splitlines() if event["status"] or "warning" in line)
    return EVERYTHING if re.search(r"could not (be )?ask|did not answer", warnings) else named(warnings)


def lacks_copies(count: dict[str, Any]) -> bool:
    """Whether a channel has too few copies, and no node says so. Only its creator can give a closed one a third."""
    wanted = min(3 if count["kind"] == "channel" else 2, count["members"])
    # A warning names the first few channels.
    is_reported = any(re.search(rf"\b{count['scope']}\b| and \d+ more", text) for text in count["warnings"])
    return 0 < count["holders"] < wanted and not is_reported
