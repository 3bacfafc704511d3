"""A generated schema of a parent and a child table, with the statements that write and migrate it."""

import random
import sqlite3
import unicodedata
from dataclasses import dataclass

# SQLite compares names by their bytes, apart from the case of ASCII letters, so it tells all of these apart.
SPELLINGS = [unicodedata.normalize(form, word) for word in ("café", "Étage") for form in ("NFC", "NFD")]
NAMES = ["order", 'a "b"', "it's", "a.b", *SPELLINGS]
REFERENCES = ["parent_id", "entity_id", "ownerId"]
KEYS = ["INTEGER PRIMARY KEY", "INTEGER PRIMARY KEY AUTOINCREMENT", "TEXT PRIMARY KEY NOT NULL"]


def quoted(name: str) -> str:
    return '"' + name.replace('"', '""') + '"'


@dataclass
class Table:
    """Each row has a label of its own, by which statements and the oracle find it whatever its id."""

    name: str
    key: str
    uniqueness: str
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
        parts = [f"id {self.key}", "label TEXT" + (" UNIQUE" if self.uniqueness == "constraint" else "")]
        parts += ["hits INTEGER NOT NULL DEFAULT 0", *map(quoted, self.columns)]
        if self.parent:
            clause = f" REFERENCES {self.parent.sql}" if self.is_declared else ""
            parts.append(f"{self.reference} {self.parent.key.split()[0]}{clause}")
        return f"CREATE TABLE {quoted(name)} ({', '.join(parts)})"

    def creation(self, suffix: str) -> list[str]:
        index = [f"CREATE UNIQUE INDEX labels_{suffix} ON {self.sql} (label)"] if self.uniqueness == "index" else []
        trigger = f"CREATE TRIGGER own_{suffix} AFTER DELETE ON {self.sql} BEGIN SELECT 0; END"
        return [self.definition(self.name), *index, trigger, self.insertion("first")]

    def insertion(self, label: str, parent: str = "first", clause: str = "", key: str = "") -> str:
        values = {"label": f"'{label}'"}
        if key or self.has_text_key:
            values["id"] = key or f"'{label}'"
        if self.parent:
            values[self.reference] = f"(SELECT id FROM {self.parent.sql} WHERE label = '{parent}')"
        return f"INSERT {clause} INTO {self.sql} ({', '.join(values)}) VALUES ({', '.join(values.values())})"

    def view(self, database: sqlite3.Connection, follows_references: bool) -> list[tuple[object, ...]]:
        """The rows as the application sees them: without the ids that SQLite chose, and with each parent's label."""
        values = ["label", "iif(id <= 0, id, NULL)", "hits", *map(quoted, self.columns)]
        if self.parent and follows_references:
            values.append(f"(SELECT label FROM {self.parent.sql} WHERE id = row.{self.reference})")
        return database.execute(f"SELECT {', '.join(values)} FROM {self.sql} AS row ORDER BY 1").fetchall()


def generate(rng: random.Random) -> tuple[Table, Table]:
    parent, child = (
        Table(name, rng.choice(KEYS), rng.choice(["", "constraint", "index"]), rng.sample(NAMES, 2), rng.random() < 0.5)
        for name in ("parents", "children")
    )
    child.reference, child.parent, child.is_declared = rng.choice(REFERENCES), parent, rng.random() < 0.6
    return parent, child
