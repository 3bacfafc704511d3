"""The application's data through plain statements; a customer is its id."""

import contextlib
import sqlite3
from collections.abc import Iterator
from typing import Any

Refusal = sqlite3.IntegrityError
KEY = "id TEXT PRIMARY KEY NOT NULL DEFAULT (lower(hex(randomblob(16))))"
SCHEMA = f"""
    CREATE TABLE customers ({KEY}, label TEXT NOT NULL, note TEXT);
    CREATE TABLE orders ({KEY}, label TEXT, customer TEXT REFERENCES customers ON DELETE CASCADE, meant TEXT);
    CREATE TABLE pages (name TEXT PRIMARY KEY NOT NULL, hits INT)"""


class Store:
    def __init__(self) -> None:
        self.connection = sqlite3.connect("app.db", timeout=30, isolation_level=None)
        self.connection.execute("PRAGMA foreign_keys = ON")

    def create(self) -> None:
        self.connection.executescript(SCHEMA)

    @contextlib.contextmanager
    def transaction(self) -> Iterator[None]:
        self.connection.execute("BEGIN IMMEDIATE")
        with self.connection:
            yield

    def load(self, key: str) -> Any:
        return key

    def add_customer(self, label: str) -> str:
        sql = "INSERT INTO customers (label) VALUES (?) RETURNING id"
        return str(self.connection.execute(sql, [label]).fetchall()[0][0])

    def order(self, customer: Any, label: str, meant: str) -> None:
        sql = "INSERT INTO orders (label, customer, meant) VALUES (?, ?, ?)"
        self.connection.execute(sql, [label, customer, meant])

    def note(self, customer: Any, text: str) -> None:
        self.connection.execute("UPDATE customers SET note = ? WHERE id = ?", [text, customer])

    def delete(self, customer: Any) -> None:
        self.connection.execute("DELETE FROM customers WHERE id = ?", [customer])

    def count(self) -> None:
        self.connection.execute("UPDATE pages SET hits = hits + 1")
