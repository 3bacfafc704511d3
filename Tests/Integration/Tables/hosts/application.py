"""An application that keeps ids between its transactions, as a web page or a job queue does, and prints a journal."""

import json
import os
import random
import sqlite3
import subprocess
import sys
import time
from typing import Any

MESH = os.environ["MESH_FILES"] + "/mesh"
SCHEMA = """
    PRAGMA journal_mode = WAL;
    CREATE TABLE customers (id INTEGER PRIMARY KEY {0}, label TEXT NOT NULL UNIQUE, note TEXT);
    CREATE TABLE orders (
        id INTEGER PRIMARY KEY {0}, label TEXT, customer INT REFERENCES customers ON DELETE CASCADE, meant TEXT);
    CREATE TABLE pages (name TEXT PRIMARY KEY, hits INT);
    INSERT INTO pages VALUES ('home', 0)"""


def record(event: str, **fields: Any) -> None:
    # One write, because the node and the attachment print to the same pipe.
    print(f"journal {json.dumps({'event': event, **fields})}\n", end="")


def connect(path: str = "app.db") -> sqlite3.Connection:
    database = sqlite3.connect(path, timeout=30, isolation_level=None)
    database.executescript("PRAGMA foreign_keys = ON; PRAGMA synchronous = FULL")
    return database


class Application:
    def __init__(self, options: list[str]) -> None:
        self.options, self.database = options, connect()
        # The label of the customer that each id had when it was read.
        self.held: dict[int, str] = {}

    def write(self, action: str, value: str) -> dict[str, Any]:
        execute = self.database.execute
        if action == "count":
            execute("UPDATE pages SET hits = hits + 1")
            return {"action": action}
        if action == "customer" or not self.held:
            self.held[execute("INSERT INTO customers (label) VALUES (?)", [value]).lastrowid or 0] = value
            return {"action": "customer"}
        key, meant = random.choice(list(self.held.items())[-4:])
        label, old = execute("SELECT label, note FROM customers WHERE id = ?", [key]).fetchone() or (None, None)
        if label is None:
            del self.held[key]
        elif action == "order":
            execute("INSERT INTO orders (label, customer, meant) VALUES (?, ?, ?)", [value, key, meant])
        elif action == "note":
            execute("UPDATE customers SET note = ? WHERE id = ?", [value, key])
        else:
            execute("DELETE FROM customers WHERE id = ?", [key])
        return {"action": action, "meant": meant, "reached": label, "old": old}

    def step(self) -> None:
        weights = {"customer": 8, "order": 6, "note": 8, "count": 6, "read": 4, "delete": 2, "backup": 1, "restore": 1}
        allowed = [name for name in weights if name in self.options or name not in ("delete", "backup", "restore")]
        action = random.choices(allowed, [weights[name] for name in allowed])[0]
        if action == "read":
            for key, label in self.database.execute("SELECT id, label FROM customers ORDER BY id DESC LIMIT 2"):
                self.held.setdefault(key, label)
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
            self.database.execute("BEGIN IMMEDIATE")
            record("write", value=value, **self.write(action, value))
            self.database.execute("COMMIT")
            record("committed", value=value)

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
    if sys.argv[1] == "create":
        connect().executescript(SCHEMA.format("AUTOINCREMENT" if "autoincrement" in sys.argv else ""))
    elif sys.argv[1] == "audit":
        audit()
    else:
        Application(sys.argv[2:]).run()
