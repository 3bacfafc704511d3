"""Performs each operation that Mesh sends, such as {"f": "cas", "key": "k0", "value": [1, 2], "node": "n1"}.

The reply's type is "ok" if it took effect, "fail" if it certainly did not, and "info" if it may have.
Mesh handles timeouts. Write logs to standard error.
"""

import json
import socket
import sys
from typing import Any


def perform(f: str, key: str, value: Any, node: str) -> dict[str, Any]:
    arguments = {"read": [], "write": [value], "cas": value}[f]
    with socket.create_connection((node, 7000)) as server:
        server.sendall(" ".join([f, key, *map(str, arguments), "\n"]).encode())
        result = json.loads(server.makefile().readline())
    return {"type": "fail"} if result is False else {"type": "ok", "value": result}


for line in sys.stdin:
    try:
        reply = perform(**json.loads(line))
    except (OSError, json.JSONDecodeError) as error:
        reply = {"type": "fail" if isinstance(error, ConnectionRefusedError) else "info", "error": str(error)}
    print(json.dumps(reply), flush=True)
