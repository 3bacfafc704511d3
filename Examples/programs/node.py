"""A store on all nodes: a majority answers every read and every write. docs/guides/writing-a-stepped-program.md explains the lines.

Source: Attiya, Bar-Noy and Dolev, "Sharing Memory Robustly in Message-Passing Systems", 1995.
Planted bug: a read returns what it found, though a majority may not have it. The option --write-back is the cure.
"""
import json
import sys


def tell(**effect):
    print(json.dumps(effect))


class Node:
    def __init__(self, line):
        self.id, self.nodes = line["node"], line["nodes"]
        # Each key has a stamp and a value; the writer in the stamp makes it unique.
        self.store = line["disk"][-1] if line["disk"] else {}
        self.open, self.count = {}, 0

    def request(self, line):
        if line["op"] not in ("get", "put"):
            return tell(answer=line["id"], refused=True)
        self.ask({**line, "step": "read", "found": [[0, ""], None]})

    def ask(self, task):
        """Sends a step of a request to all nodes."""
        self.count += 1
        number = f"{self.id} {task['now']} {self.count}"
        self.open[number] = {**task, "answers": set()}
        for node in self.nodes:
            tell(send={"type": task["step"], "number": number, "key": task["key"], "entry": task["found"]}, to=node)

    def message(self, line):
        message = line["message"]
        key, entry = message["key"], message["entry"]
        mine = self.store.get(key, [[0, ""], None])
        if message["type"] == "answer":
            return self.count_answer(message["number"], entry, line["from"])
        if message["type"] == "write" and entry[0] > mine[0]:
            mine = self.store[key] = entry
            tell(save=self.store)
        tell(send={"type": "answer", "number": message["number"], "key": key, "entry": mine}, to=line["from"])

    def count_answer(self, number, entry, peer):
        task = self.open.get(number)
        if not task:
            return
        # Messages come twice, and only nodes count.
        task["answers"].add(peer)
        if task["step"] == "read":
            task["found"] = max(task["found"], entry, key=lambda entry: entry[0])
        if len(task["answers"]) <= len(self.nodes) // 2:
            return
        del self.open[number]
        if task["step"] == "read" and task["op"] == "put":
            self.ask({**task, "step": "write", "found": [[task["found"][0][0] + 1, number], task["value"]]})
        elif task["step"] == "read" and "--write-back" in sys.argv:
            self.ask({**task, "step": "write"})
        elif task["op"] == "put":
            tell(answer=task["id"])
        else:
            tell(answer=task["id"], value=task["found"][1])


for text in sys.stdin:
    line = json.loads(text)
    if line["input"] == "start":
        node = Node(line)
    else:
        getattr(node, line["input"])(line)
    print('{"done":true,"reusable":true}', flush=True)
