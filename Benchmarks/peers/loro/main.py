"""Replays an editing trace with loro as `channels trace` does with a channel, and prints the same columns.

main.py TRACE EDITS-PER-CALL

Each call is one commit. It yields one update, which a second document imports.
"""

import importlib
import json
import sys
import time

Edit = tuple[int, int, str]


def replay(calls: list[list[Edit]], end: str) -> tuple[float, float, int]:
    """Returns the CPU seconds of the author and of the other member, and the size of the snapshot."""
    # The package exists only in the virtual environment, where the type checker does not look.
    loro = importlib.import_module("loro")
    author, reader = loro.LoroDoc(), loro.LoroDoc()
    text = author.get_text("text")
    updates: list[bytes] = []

    def send(update: bytes) -> bool:
        updates.append(update)
        return True

    subscription = author.subscribe_local_update(send)
    start = time.process_time()
    for call in calls:
        for index, removed, added in call:
            if removed:
                text.delete(index, removed)
            if added:
                text.insert(index, added)
        author.commit()
    typed = time.process_time()
    for update in updates:
        reader.import_(update)
    followed = time.process_time()
    subscription.unsubscribe()
    if text.to_string() != end or reader.get_text("text").to_string() != end:
        sys.exit("the final text differs from the trace")
    return typed - start, followed - typed, len(author.export(loro.ExportMode.Snapshot()))


def main() -> None:
    with open(sys.argv[1], encoding="utf-8") as file:
        trace = json.load(file)
    size = int(sys.argv[2])
    edits = [(patch[0], patch[1], patch[2]) for transaction in trace["txns"] for patch in transaction["patches"]]
    calls = [edits[start : start + size] for start in range(0, len(edits), size)]
    typing, following, snapshot = replay(calls, trace["endContent"])
    print(size, round(typing * 1_000), round(following * 1_000), snapshot)


if __name__ == "__main__":
    main()
