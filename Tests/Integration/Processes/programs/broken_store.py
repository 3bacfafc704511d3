"""A correct store of registers for each front end, which its arguments break for one part.

    broken_store.py ROLE SCOPE WHICH MANNER START

From START seconds on, the store ignores, refuses or loses the requests of one node, key, client or kind of operation.
With the scope "period", it loses all writes for two seconds, or stops for the rest of the run.
"""

import itertools
import json
import os
import random
import socket
import sys
import time


def manner_for(flaw, seconds, node, key, client, is_write):
    """Nodes, keys and clients count from 0."""
    scope, which, manner, start = flaw
    if seconds < float(start) or (manner == "loses" and not is_write):
        return None
    if scope == "period":
        return manner if manner != "loses" or seconds < float(start) + 2 else None
    parts = {"node": node, "key": key, "client": client, "kind": int(is_write)}
    return manner if parts.get(scope) == int(which) else None


def say(line):
    print(json.dumps(line), flush=True)


def stepped(flaw):
    """n1 keeps the data, and the other nodes forward to it."""
    for line in map(json.loads, sys.stdin):
        message = line.get("message", {})
        if line["input"] == "start":
            node, data = int(line["node"][1:]) - 1, {}
        elif line["input"] == "request":
            seconds = line["now"] / 1000 - 1.6e9
            client = (int(line["id"]) >> 32) - 1
            manner = manner_for(flaw, seconds, node, int(line["key"][1:]), client, line["op"] == "put")
            if manner is None:
                say({"send": {**line, "type": "ask"}, "to": "n1"})
            elif manner != "ignores":
                say({"answer": line["id"], **({"refused": True} if manner == "refuses" else {})})
        elif message.get("type") == "ask":
            if message["op"] == "put":
                data[message["key"]] = message["value"]
            result = {"value": data.get(message["key"])} if message["op"] == "get" else {}
            say({"send": {"type": "reply", "result": {"answer": message["id"], **result}}, "to": line["from"]})
        elif message:
            say(message["result"])
        say({"done": True})


def maelstrom(flaw):
    """The service lin-kv keeps the data."""
    asked, began, clients = [], time.time(), []
    for message in map(json.loads, sys.stdin):
        body, peer, node = message["body"], message["src"], message["dest"]
        if peer == "lin-kv":
            peer, body["in_reply_to"] = asked[body["in_reply_to"]]
        elif body["type"] == "init":
            number, body = body["node_ids"].index(node), {"type": "init_ok", "in_reply_to": body["msg_id"]}
        else:
            clients += [peer] * (peer not in clients)
            # Only the first client of a node has a number that can be broken.
            client, key = number if peer == clients[0] else -1, int(str(body["key"]).lstrip("k"))
            manner = manner_for(flaw, time.time() - began, number, key % 4, client, body["type"] != "read")
            if manner == "ignores":
                continue
            if manner:
                reply = {"type": "error", "code": 11} if manner == "refuses" else {"type": body["type"] + "_ok"}
                body = {**reply, "in_reply_to": body["msg_id"]}
            else:
                asked.append((peer, body["msg_id"]))
                peer, body["msg_id"] = "lin-kv", len(asked) - 1
        say({"src": node, "dest": peer, "body": body})


def server(flaw):
    """n1 keeps the data, and the other nodes forward to it."""
    link, data, node = socket.socket(type=socket.SOCK_DGRAM), {}, int(os.environ["MESH_HOST"][1:]) - 1
    link.bind(("", 80))
    while True:
        text, peer = link.recvfrom(999)
        request = json.loads(text)
        key, value = request["key"], request["value"]
        if "type" in request:
            peer = tuple(request["peer"])
        elif "peer" in request:
            request["type"] = "fail" if request["f"] == "cas" and data.get(key) != value[0] else "ok"
            if request["f"] == "read":
                request["value"] = data.get(key)
            elif request["type"] == "ok":
                data[key] = value if request["f"] == "write" else value[1]
        else:
            client = int(peer[0].split(".")[3]) - 1
            manner = manner_for(flaw, time.time() - 1.6e9, node, int(key[1:]) % 3, client, request["f"] != "read")
            if manner == "ignores":
                continue
            if manner:
                request.update({"type": "ok"} if manner == "loses" else {"type": "fail", "error": "refused"})
            else:
                request["peer"], peer = peer, ("n1", 80)
        link.sendto(json.dumps(request).encode(), peer)


def perform(operation, node):
    with socket.socket(type=socket.SOCK_DGRAM) as link:
        link.settimeout(0.3)
        link.sendto(json.dumps({name: operation.get(name) for name in ("f", "key", "value")}).encode(), (node, 80))
        try:
            reply = json.loads(link.recv(999))
        except TimeoutError:
            return {"type": "info", "error": "timeout"}
    return {name: reply[name] for name in ("type", "value", "error") if name in reply}


def client(_):
    for number in itertools.count(int(os.environ["MESH_CLIENT"]) * 10000):
        value = random.choice([None, number])
        operation = {"f": "write" if value else "read", "key": f"k{random.randrange(3)}", "value": value}
        say({**operation, "type": "invoke"})
        say({**operation, **perform(operation, random.choice(os.environ["MESH_NODES"].split()))})
        time.sleep(0.1)


def adapter(_):
    for operation in map(json.loads, sys.stdin):
        say(perform(operation, operation["node"]))


if __name__ == "__main__":
    globals()[sys.argv[1]](sys.argv[2:])
