"""Values that are unique in a run, and the journal's record of writing them."""

import itertools
import time
from typing import Any

from cluster import Node
from wire import Response, record

numbers = itertools.count(1)


def new_value(padding: int = 0) -> str:
    return f"v{next(numbers)}+{padding}"


def encode(value: str) -> bytes:
    return value.encode() + b"." * int(value.partition("+")[2])


def decode(body: bytes) -> str:
    value = body.rstrip(b".").decode(errors="replace")
    return value if value.partition("+")[2].isdigit() and encode(value) == body else f"garbled {body[:30]!r}"


def record_write(kind: str, key: str, value: str | None, node: Node, response: Response, **more: Any) -> bool:
    """Returns whether the write was acknowledged. No refusal is trusted to mean that it had no effect."""
    # Clocks order the writes of different nodes, in milliseconds.
    time.sleep(0.005)
    if response.status:
        fields = {"value": value, "node": node.name, "status": response.status, "since": response.since}
        record("write", kind=kind, key=key, **fields, **more)
    return response.status == 200


def record_read(kind: str, key: str, node: Node, response: Response) -> None:
    value = decode(response.body) if response.status == 200 else None
    error = {} if response.status in (200, 404) else {"error": f"the status {response.status}"}
    record("read", kind=kind, key=key, node=node.name, value=value, since=response.since, began=response.began, **error)


def fetch(node: Node, path: str) -> Response:
    """Reads for an audit, which retries a node that is busy."""
    for _ in range(2):
        response = node.call("GET", path)
        if response.status not in (0, 503, 504) or not node.status.get("healthy"):
            return response
        time.sleep(1)
    return node.call("GET", path)
