"""Judges a run by the application's view: each write has reached the row that it meant, or is listed as a conflict."""

from collections import Counter
from typing import Any

Event = dict[str, Any]


def writes_of(events: list[Event]) -> list[Event]:
    """A write is certain once it is committed, unless its file was then restored from an earlier backup."""
    writes: dict[str, Event] = {}
    since_backup: dict[str, list[str]] = {}
    for event in events:
        if event["event"] == "write":
            writes[event["value"]] = event | {"is_certain": False}
            since_backup.setdefault(event["host"], []).append(event["value"])
        elif event["event"] == "committed":
            writes[event["value"]]["is_certain"] = True
        elif event["event"] == "refused":
            writes.pop(event["value"], None)
        elif event["event"] == "backup":
            since_backup[event["host"]] = []
        elif event["event"] == "restore":
            for value in writes.keys() & since_backup[event["host"]]:
                writes[value]["is_certain"] = False
    return list(writes.values())


def judge(events: list[Event], hosts: int) -> tuple[list[str], Counter[str]]:
    """Returns the violations, and how many writes were checked, or were refused."""
    audits = [event for event in events if event["event"] == "audit"]
    if len(audits) != hosts:
        return [f"unfinished: {len(audits)} of {hosts} audits"], Counter()
    tables, listed = audits[0]["tables"], "".join(audit["conflicts"] for audit in audits)
    found = [f"disagreement: {audit['host']}" for audit in audits if audit["tables"] != tables]
    labels = {key: label for key, label, _ in tables["customers"]}
    notes = {label: note for _, label, note in tables["customers"]}
    orders = [label for _, label, _, _ in tables["orders"]]
    found += [f"doubled: order {label}" for label, count in Counter(orders).items() if count > 1]
    found += [f"doubled: customer {label}" for label, count in Counter(labels.values()).items() if count > 1]
    writes = writes_of(events)
    deleted = {write["reached"] for write in writes if write["action"] == "delete"}
    for _, label, customer, meant in tables["orders"]:
        found += [] if labels.get(customer) == meant else [f"wrong-row: order {label}"]
    cancelled = {label: (write, meant) for write in writes for label, meant in write.get("orders", {}).items()}
    for label, (write, meant) in cancelled.items():
        found += [] if meant == write["meant"] else [f"wrong-row: order {label} was deleted with {write['meant']}"]
        found += [f"resurrected: order {label}"] if write["is_certain"] and label in orders else []
    changes = [write for write in writes if write["action"] == "note"]
    # A later write replaces only the value that it has seen, but a restored file loses its list of conflicts.
    has_restore = any(event["event"] == "restore" for event in events)
    replaced = {
        write["value"]
        for index, write in enumerate(changes)
        for later in changes[index + 1 :]
        if later["reached"] == write["reached"]
        and (later["old"] == write["value"] or has_restore and later["old"] != write["old"])
    }
    counts = Counter(refused=sum(event["event"] == "refused" for event in events))
    for write in writes:
        action, value, row = write["action"], write["value"], write.get("reached", write["value"])
        if row != write.get("meant", row):
            found.append(f"wrong-row: {action} {value} on {write['host']} has reached {row}, not {write['meant']}")
        if not write["is_certain"] or action == "count":
            continue
        counts.update(checked=1)
        if action == "delete":
            found += [f"resurrected: customer {row}"] if row in notes else []
        elif row not in deleted and value not in cancelled:
            is_kept = {"customer": row in notes, "order": value in orders, "note": notes.get(row) == value}[action]
            if not is_kept and (action != "note" or value not in replaced and value not in listed):
                found.append(f"lost: {action} {value} of {write['host']}")
    increments = [write["is_certain"] for write in writes if write["action"] == "count"]
    if not sum(increments) <= (hits := tables["pages"][0][1]) <= len(increments):
        found.append(f"miscounted: {hits} instead of {sum(increments)} to {len(increments)}")
    return found + ([] if counts["checked"] else ["untested: no write is certain"]), counts
