"""A store of registers on n1 for each front end, with a flaw that one kind of fault reveals.

    fixable_store.py ROLE FLAW

"forgets" does not sync its writes, "panics" cannot start from its data, and with "guesses" another node acknowledges a
write that n1 has not answered. Any other word fixes the store.
"""

import json
import os
import socket
import sys


def say(line):
    print(json.dumps(line), flush=True)


def stepped(flaw):
    for line in map(json.loads, sys.stdin):
        message = line.get("message", {})
        if line["input"] == "start":
            data = line["disk"][-1] if line["disk"] else {}
            assert not (data and flaw == "panics")
        elif line["input"] == "request":
            say({"send": {**line, "type": "ask"}, "to": "n1"})
        elif message.get("type") == "ask":
            if message["op"] == "put":
                data[message["key"]] = message["value"]
                if flaw != "forgets":
                    say({"save": data})
            result = {"value": data.get(message["key"])} if message["op"] == "get" else {}
            say({"send": {"type": "reply", "result": {"answer": message["id"], **result}}, "to": line["from"]})
        elif message:
            say(message["result"])
        say({"done": True, "reusable": True})


def forward(request, flaw):
    with socket.socket(type=socket.SOCK_DGRAM) as link:
        link.settimeout(0.1)
        link.sendto(json.dumps(request).encode(), ("n1", 80))
        try:
            return json.loads(link.recv(999))
        except TimeoutError:
            return {"type": "ok" if flaw == "guesses" and request["f"] == "write" else "info"}


def server(flaw):
    log = os.open("log", os.O_RDWR | os.O_APPEND | (0 if flaw == "forgets" else os.O_SYNC))
    data = dict(map(json.loads, os.read(log, 1 << 20).splitlines()))
    assert not (data and flaw == "panics")
    link = socket.socket(type=socket.SOCK_DGRAM)
    link.bind(("", 80))
    while True:
        text, peer = link.recvfrom(999)
        request, reply = json.loads(text), {"type": "ok"}
        key, value = request["key"], request["value"]
        if os.environ["MESH_HOST"] != "n1":
            reply = forward(request, flaw)
        elif request["f"] == "read":
            reply["value"] = data.get(key)
        elif request["f"] == "cas" and data.get(key) != value[0]:
            reply["type"] = "fail"
        else:
            data[key] = value if request["f"] == "write" else value[1]
            os.write(log, json.dumps([key, data[key]]).encode() + b"\n")
        link.sendto(json.dumps(reply).encode(), peer)


if __name__ == "__main__":
    globals()[sys.argv[1]](sys.argv[2])
