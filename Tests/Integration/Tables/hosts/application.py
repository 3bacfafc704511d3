"""An application that keeps ids between its transactions, as a web page or a job queue does, and prints a journal."""

import importlib
import json
import os
import random
import sqlite3
import subprocess
import sys
import time
from typing import Any

MESH = os.environ["MESH_FILES"] + "/mesh"


def record(event: str, **fields: Any) -> None:
    # One write, because the node and the attachment print to the same pipe.
    print(f"journal {json.dumps({'event': event, **fields})}\n", end="")


def connect(path: str = "app.db") -> sqlite3.Connection:
    return sqlite3.connect(path, timeout=30, isolation_level=None)


class Application:
    def __init__(self, library: str, options: list[str]) -> None:
        sys.path.append(os.environ["MESH_FILES"] + "/packages")
        self.options, self.library = options, importlib.import_module(f"with_{library}")
        self.store = self.library.Store()
        # The library's own connection, through which the journal learns what a write is about to find.
        self.database = self.store.connection
        self.database.execute("PRAGMA synchronous = FULL")
        # The label of the customer that each id had when it was read, and what the library has made of it.
        self.held: dict[str, tuple[str, Any]] = {}

    def create(self) -> None:
        self.database.execute("PRAGMA journal_mode = WAL")
        self.store.create()
        self.database.execute("INSERT INTO pages VALUES ('home', 0)")

    def find(self, key: str) -> Any:
        return self.database.execute("SELECT label, note FROM customers WHERE id = ?", [key]).fetchone()

    def write(self, action: str, value: str) -> dict[str, Any]:
        if action == "count":
            self.store.count()
            return {"action": action}
        self.held = {key: held for key, held in self.held.items() if self.find(key)}
        if action == "customer" or not self.held:
            key = self.store.add_customer(value)
            self.held[key] = value, self.store.load(key)
            return {"action": "customer"}
        key, (meant, customer) = random.choice(list(self.held.items())[-4:])
        label, old = self.find(key)
        arguments = {"order": [value, meant], "note": [value], "delete": []}[action]
        before = self.orders() if action == "delete" else set()
        getattr(self.store, action)(customer, *arguments)
        write = {"action": action, "meant": meant, "reached": label, "old": old}
        return write | {"orders": dict(sorted(before - self.orders())) if before else {}}

    def orders(self) -> set[tuple[str, str]]:
        return set(self.database.execute("SELECT label, meant FROM orders"))

    def step(self) -> None:
        weights = {"customer": 8, "order": 6, "note": 8, "count": 6, "read": 4, "delete": 2, "backup": 1, "restore": 1}
        allowed = [name for name in weights if name in self.options or name not in ("delete", "backup", "restore")]
        action = random.choices(allowed, [weights[name] for name in allowed])[0]
        if action == "read":
            with self.store.transaction():
                newest = "SELECT id, label FROM customers ORDER BY rowid DESC LIMIT 2"
                for key, label in self.database.execute(newest):
                    self.held.setdefault(key, (label, self.store.load(key)))
        elif action == "backup":
            record("backup")
            self.database.backup(connect("/tmp/backup.db"))
        elif action == "restore":
            if os.path.exists("/tmp/backup.db"):
                record("restore")
                connect("/tmp/backup.db").backup(self.database)
                self.held = {}
        else:
            value = os.urandom(4).hex()
            try:
                with self.store.transaction():
                    record("write", value=value, **self.write(action, value))
                record("committed", value=value)
            except self.library.Refusal:
                record("refused", value=value)

    def run(self) -> None:
        while not self.database.execute("SELECT 1 FROM sqlite_schema WHERE type = 'trigger'").fetchall():
            time.sleep(0.2)
        while not os.path.exists("/tmp/stop"):
            self.step()
            time.sleep(random.choice([0, 0.05, 0.3, 1]))


def audit() -> None:
    def attach(option: str) -> subprocess.CompletedProcess[str]:
        return subprocess.run([MESH, "attach", "node", "app.db", option], capture_output=True, text=True, check=False)

    database = connect()
    names = ["customers", "orders", "pages"]
    tables = {name: database.execute(f"SELECT * FROM {name} ORDER BY 1").fetchall() for name in names}
    record("audit", tables=tables, conflicts=attach("--conflicts").stdout, status=attach("--status").stdout)


if __name__ == "__main__":
    if sys.argv[1] == "audit":
        audit()
    else:
        getattr(Application(sys.argv[2], sys.argv[3:]), sys.argv[1])()
