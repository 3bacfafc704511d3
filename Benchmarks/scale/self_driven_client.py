"""Drives an adapter from inside its own process, for the builds of Mesh that have no adapters: KIND RATE ADAPTER."""

import io
import itertools
import json
import os
import random
import runpy
import signal
import sys
import time
from collections.abc import Iterator
from typing import Any

# The default of Mesh, in seconds.
TIMEOUT = 2
KIND, RATE, ADAPTER = sys.argv[1:]
NUMBERS = itertools.count(int(os.environ["MESH_CLIENT"]) * 100_000)


class Late(BaseException):
    """No adapter catches this."""


class Driver(io.TextIOBase):
    """Stands for both the input and the output of the adapter."""

    def __init__(self) -> None:
        self.call: dict[str, Any] | None = None

    def requests(self) -> Iterator[str]:
        while True:
            signal.alarm(0)
            time.sleep(random.uniform(0, 2 / float(RATE)))
            self.call = operation()
            self.record("invoke", self.call["value"])
            signal.alarm(TIMEOUT)
            yield json.dumps(self.call | {"node": os.environ["MESH_NODE"]})

    def write(self, text: str) -> int:
        if text.strip():
            reply = json.loads(text)
            self.record(reply["type"], reply.get("value"))
        return len(text)

    def record(self, kind: str, result: Any) -> None:
        if self.call:
            value = result if kind == "ok" and self.call["f"] in ("read", "txn") else self.call["value"]
            print(json.dumps({"type": kind, "f": self.call["f"], "value": value}), file=sys.__stdout__)
        if kind != "invoke":
            self.call = None


def operation() -> dict[str, Any]:
    if KIND == "list-append":
        key = f"k{int(time.monotonic())}"
        return {"f": "txn", "key": None, "value": [["append", key, next(NUMBERS)], ["r", key, None]]}
    if random.random() < (0.6 if KIND == "register" else 0.1):
        return {"f": "read", "key": "k0", "value": None}
    return {"f": "write" if KIND == "register" else "add", "key": "k0", "value": next(NUMBERS)}


def interrupt(*_: object) -> None:
    raise Late


driver = Driver()
signal.signal(signal.SIGALRM, interrupt)
while True:
    vars(sys).update(stdin=driver.requests(), stdout=driver)
    try:
        runpy.run_path(ADAPTER)
    except Late:
        driver.record("info", None)
