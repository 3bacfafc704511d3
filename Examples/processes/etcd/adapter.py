"""Reads, writes and swaps registers in etcd. With the argument `serializable`, reads can be stale."""

import json
import sys
from base64 import b64decode, b64encode
from http.client import HTTPException
from typing import Any
from urllib.request import urlopen


def perform(f: str, key: str, value: Any, node: str) -> dict[str, Any]:
    key, old, new = (b64encode(str(part).encode()).decode() for part in [key, *(value if f == "cas" else [0, value])])
    read = {"requestRange": {"key": key, "serializable": "serializable" in sys.argv}}
    compare = [{"key": key, "target": "VALUE", "value": old}] if f == "cas" else []
    body = {"compare": compare, "success": [read if f == "read" else {"requestPut": {"key": key, "value": new}}]}
    result = json.load(urlopen(f"http://{node}:2379/v3/kv/txn", json.dumps(body).encode()))
    found = result["responses"][0]["response_range"].get("kvs") if f == "read" else None
    return {"type": "ok" if result.get("succeeded") else "fail", "value": found and int(b64decode(found[0]["value"]))}


for line in sys.stdin:
    try:
        reply = perform(**json.loads(line))
    except (OSError, HTTPException) as error:
        is_refused = isinstance(getattr(error, "reason", None), ConnectionRefusedError)
        reply = {"type": "fail" if is_refused else "info", "error": str(error)}
    print(json.dumps(reply))
