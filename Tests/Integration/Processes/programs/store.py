"""A durable store for the generated workloads: store.py WORKLOAD [BUG]. Its adapter is: store.py adapter [BUG].

Nodes exchange their logs, so several of them are an eventually consistent set or counter.
"""

import _socket as socket
import json
import os
import sys
import time


def finds_nothing(request, result):
    if request["f"] == "txn":
        return any(step[2] == [] for step in result)
    return request["f"] in ("read", "dequeue") and not result


kind, bug = (sys.argv + [""])[1:3]
link = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
if kind == "adapter":
    for number, line in enumerate(sys.stdin):
        tag = [time.time(), number]
        # With a bug such as "doubts-cas", it confirms no operation of that kind.
        manner, _, name = bug.partition("-")
        is_hit = name and f'"{name}"' in line
        if not is_hit or manner != "refuses":
            link.sendto(json.dumps({**json.loads(line), "tag": tag}).encode(), (os.environ["MESH_NODE"], 7000))
            while (reply := json.loads(link.recv(65000)))["tag"] != tag:
                pass
        is_hit = is_hit or name == "empty" and finds_nothing(json.loads(line), reply["value"])
        print(json.dumps({"type": "fail" if manner == "refuses" else "info", "error": bug} if is_hit else reply))

state, entries, host = {}, {}, os.environ["MESH_HOST"]


def apply(f, key, value):
    """Returns the result, or False to decline."""
    items = state.setdefault(key, [])
    last = items[-1] if items else None
    if f == "txn":
        return [[verb, name, apply(verb, name, element)] for verb, name, element in value]
    if f == "transfer":
        if 100 + sum(state.get(value["from"], [])) < value["amount"]:
            return False
        apply("add", value["from"], -value["amount"])
        return apply("add", value["to"], value["amount"])
    if f == "read" and kind == "bank":
        return {name: 100 + sum(state.get(name, [])) for name in value}
    if f in ("read", "r"):
        return {"register": last, "counter": sum(items)}.get(kind, list(items))
    if f == "dequeue":
        return items.pop(0) if items else None
    if f == "cas":
        return last == value[0] and apply("write", key, value[1])
    if f == "acquire":
        return (last is None or bug == "shared") and apply("write", key, value) and len(items)
    if f == "release":
        return (last == value or bug == "shared") and apply("write", key, None)
    items.append(value)
    return value


def commit(name, entry):
    log.write(f"\n{json.dumps([name, entry])}\n")
    if bug != "unsynced":
        os.fsync(log)
    entries[name] = entry
    return apply(*entry)


was_started = os.path.exists("log")
log = open("log", "a+", buffering=1, errors="replace")
os.fsync(log)
os.fsync(os.open(".", os.O_RDONLY))
log.seek(0)
for line in log:
    try:
        name, entry = json.loads(line)
    except ValueError:  # A torn write.
        continue
    entries[name] = entry
    apply(*entry)
is_restart = bool(entries)
if bug == "forgets-k0":
    state.pop("k0", None)
link.bind(("", 7000))
link.settimeout(1)
print("listening")
gossiped = time.monotonic()
while True:
    if time.monotonic() > gossiped + 3:
        gossiped = time.monotonic()
        for node in os.environ["MESH_NODES"].replace(host, "").split():
            link.sendto(json.dumps(list(entries.items())).encode(), (node, 7000))
    try:
        data, sender = link.recvfrom(65000)
    except OSError:
        continue
    message = json.loads(data)
    if isinstance(message, list):
        for name, entry in message:
            if name not in entries and not (is_restart and bug == "diverges"):
                commit(name, entry)
        continue
    entry = [message["f"], message.get("key"), message["value"]]
    is_read_only = is_restart and bug == "read-only" or was_started and bug == "fragile"
    if is_restart and bug == "refuses" or is_read_only and entry[0] != "read":
        reply = {"type": "fail", "error": bug}
    else:
        result = apply(*entry) if entry[0] == "read" else commit(f"{host}.{len(entries)}", entry)
        reply = {"type": "fail" if result is False else "ok", "value": result}
    link.sendto(json.dumps({**reply, "tag": message["tag"]}).encode(), sender)
