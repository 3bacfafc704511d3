"""Adds to sets and reads them over the Redis protocol, without a library that might retry a write."""

import json
import socket
import sys
from typing import Any


def perform(f: str, key: str, value: int | None, node: str) -> dict[str, Any]:
    with socket.create_connection((node, 6379)) as server, server.makefile() as lines:
        server.sendall((f"SADD {key} {value}\r\n" if f == "add" else f"SMEMBERS {key}\r\n").encode())
        head = next(lines)
        if head.startswith("-"):
            return {"type": "fail", "error": head[1:].strip()}
        # In an array, a line with its length precedes each element.
        body = [next(lines) for _ in range(2 * int(head[1:]))] if f == "read" else []
        return {"type": "ok", "value": [int(element) for element in body[1::2]]}


for line in sys.stdin:
    try:
        reply = perform(**json.loads(line))
    except (OSError, StopIteration) as error:
        reply = {"type": "fail" if isinstance(error, ConnectionRefusedError) else "info", "error": repr(error)}
    print(json.dumps(reply))
