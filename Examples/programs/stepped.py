"""The line protocol of stepped programs, for Python. Copy this file next to your program.

docs/guides/writing-a-stepped-program.md explains the inputs and the effects.
"""

import json
import sys
from typing import Any, ClassVar

Line = dict[str, Any]

_encode = json.JSONEncoder(separators=(",", ":"), check_circular=False).encode
_effects: list[str] = []


def tell(**effect: Any) -> None:
    """Adds an effect to the current step, such as tell(timer="heartbeat", after=50)."""
    _effects.append(_encode(effect))


class Node:
    """One incarnation of a node, with a method for each kind of input that it gets, such as message(self, line).

    All state must be in the instance, because a process serves one incarnation after another.
    """

    declaration: ClassVar[Line | None] = None

    def __init__(self, start: Line) -> None:
        self.id: str = start["node"]
        self.peers: list[str] = [node for node in start["nodes"] if node != self.id]


def run(node_class: type[Node], shared: bool = False) -> None:
    """Serves inputs until Mesh ends the process. What the program prints goes to standard error.

    With shared=True, one process serves all nodes, which is faster. They must then not change any global variable.
    """
    done = '{"done":true,"shared":true}\n' if shared else '{"done":true,"reusable":true}\n'
    output = open(sys.stdout.fileno(), "wb", buffering=0, closefd=False)
    sys.stdout = sys.stderr
    decode = json.JSONDecoder().raw_decode
    nodes: dict[int, Node] = {}
    for text in sys.stdin.buffer:
        line = decode(text.decode())[0]
        if line["input"] == "start":
            if node_class.declaration is not None:
                tell(declare=node_class.declaration)
            nodes[line.get("instance", 0)] = node_class(line)
        else:
            getattr(nodes[line.get("instance", 0)], line["input"])(line)
        # Each write can cost two context switches, so a step makes only one.
        _effects.append(done)
        output.write("\n".join(_effects).encode())
        _effects.clear()
