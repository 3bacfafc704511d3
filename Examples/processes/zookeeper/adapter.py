"""Keeps each set in a node of ZooKeeper, with a child for each element."""

import json
import os
import sys
from typing import Any

from kazoo.client import KazooClient
from kazoo.exceptions import KazooException

client = KazooClient(os.environ["MESH_NODE"])
# Mesh restarts an adapter that is late.
client.start(timeout=3600)


def perform(f: str, key: str, value: int | None) -> dict[str, Any]:
    try:
        if f == "read":
            client.ensure_path(key)
            return {"type": "ok", "value": [int(name) for name in client.get_children(key)]}
        client.create(f"{key}/{value}", makepath=True)
        return {"type": "ok"}
    except KazooException as error:
        return {"type": "info", "error": repr(error)}


for line in sys.stdin:
    request = json.loads(line)
    print(json.dumps(perform(request["f"], request["key"], request["value"])))
