"""A generated schema of a parent and a child table, with the statements that write and migrate it."""

import random
import sqlite3
import unicodedata
import zlib
from dataclasses import dataclass

# SQLite compares names by their bytes, apart from the case of ASCII letters, so it tells all of these apart.
SPELLINGS = [unicodedata.normalize(form, word) for word in ("café", "Étage") for form in ("NFC", "NFD")]
NAMES = ["order", 'a "b"', "it's", "a.b", *SPELLINGS]
REFERENCES = ["parent_id", "entity_id", "ownerId"]
KEYS = ["INT PRIMARY KEY NOT NULL", "TEXT PRIMARY KEY NOT NULL"]


def quoted(name: str) -> str:
    return '"' + name.replace('"', '""') + '"'


@dataclass
class Table:
    """Each row has a label of its own, by which statements find it, and from which its id is derived."""

    name: str
    key: str
    has_index: bool
    columns: list[str]
    has_counter: bool
    reference: str = ""
    parent: "Table | None" = None
    is_declared: bool = False

    @property
    def sql(self) -> str:
        return quoted(self.name)

    @property
    def has_text_key(self) -> bool:
        return "TEXT" in self.key

    @property
    def has_two_spellings(self) -> bool:
        return len({unicodedata.normalize("NFC", name) for name in self.columns}) < len(self.columns)

    def definition(self, name: str) -> str:
        parts = [f"id {self.key}", "label TEXT"]
        parts += ["hits INTEGER NOT NULL DEFAULT 0", *map(quoted, self.columns)]
        if self.parent:
            clause = f" REFERENCES {self.parent.sql}" if self.is_declared else ""
            parts.append(f"{self.reference} {self.parent.key.split()[0]}{clause}")
        return f"CREATE TABLE {quoted(name)} ({', '.join(parts)})"

    def creation(self, suffix: str) -> list[str]:
        index = [f"CREATE INDEX labels_{suffix} ON {self.sql} (label)"] if self.has_index else []
        trigger = f"CREATE TRIGGER own_{suffix} AFTER DELETE ON {self.sql} BEGIN SELECT 0; END"
        return [self.definition(self.name), *index, trigger, self.insertion("first")]

    def insertion(self, label: str, parent: str = "first", clause: str = "", key: str = "") -> str:
        derived = f"'{label}'" if self.has_text_key else str(zlib.crc32(label.encode()))
        values = {"id": key or derived, "label": f"'{label}'"}
        if self.parent:
            values[self.reference] = f"(SELECT id FROM {self.parent.sql} WHERE label = '{parent}')"
        return f"INSERT {clause} INTO {self.sql} ({', '.join(values)}) VALUES ({', '.join(values.values())})"

    def view(self, database: sqlite3.Connection) -> list[tuple[object, ...]]:
        """The rows as the application sees them, with each parent's label."""
        values = ["label", "id", "hits", *map(quoted, self.columns)]
        if self.parent:
            values.append(f"(SELECT label FROM {self.parent.sql} WHERE id = row.{self.reference})")
        return database.execute(f"SELECT {', '.join(values)} FROM {self.sql} AS row ORDER BY 1").fetchall()


def generate(rng: random.Random) -> tuple[Table, Table]:
    parent, child = (
        Table(name, rng.choice(KEYS), rng.random() < 0.6, rng.sample(NAMES, 2), rng.random() < 0.5)
        for name in ("parents", "children")
    )
    child.reference, child.parent, child.is_declared = rng.choice(REFERENCES), parent, rng.random() < 0.6
    return parent, child
