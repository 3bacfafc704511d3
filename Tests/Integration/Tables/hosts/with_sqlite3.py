"""The application's data through plain statements; a customer is its id."""

import contextlib
import sqlite3
from collections.abc import Iterator
from typing import Any

Refusal = sqlite3.IntegrityError
SCHEMA = """
    CREATE TABLE customers (id INTEGER PRIMARY KEY {0}, label TEXT NOT NULL {1}, note TEXT);
    CREATE TABLE orders (
        id INTEGER PRIMARY KEY {0}, label TEXT, customer INT REFERENCES customers ON DELETE CASCADE, meant TEXT);
    CREATE TABLE pages (name TEXT PRIMARY KEY, hits INT)"""


class Store:
    def __init__(self, options: list[str]) -> None:
        self.options = options
        self.connection = sqlite3.connect("app.db", timeout=30, isolation_level=None)
        self.connection.execute("PRAGMA foreign_keys = ON")

    def create(self) -> None:
        words = (word if word.lower() in self.options else "" for word in ("AUTOINCREMENT", "UNIQUE"))
        self.connection.executescript(SCHEMA.format(*words))

    @contextlib.contextmanager
    def transaction(self) -> Iterator[None]:
        self.connection.execute("BEGIN IMMEDIATE")
        with self.connection:
            yield

    def load(self, key: int) -> Any:
        return key

    def add_customer(self, label: str) -> int:
        return self.connection.execute("INSERT INTO customers (label) VALUES (?)", [label]).lastrowid or 0

    def order(self, customer: Any, label: str, meant: str) -> int:
        sql = "INSERT INTO orders (label, customer, meant) VALUES (?, ?, ?)"
        return self.connection.execute(sql, [label, customer, meant]).rowcount

    def note(self, customer: Any, text: str) -> int:
        return self.connection.execute("UPDATE customers SET note = ? WHERE id = ?", [text, customer]).rowcount

    def delete(self, customer: Any) -> int:
        return self.connection.execute("DELETE FROM customers WHERE id = ?", [customer]).rowcount

    def count(self) -> None:
        self.connection.execute("UPDATE pages SET hits = hits + 1")
