"""Plays what an application and its operator do in one seed, and compares each database with a plain SQLite twin.

Between two exchanges a row has one writer, apart from increments and fixed rows that both machines insert alike. The
twin, which runs the statements of both, therefore has the one right result.
"""

import contextlib
import random
import signal
import sqlite3
import subprocess
import sys
import time
from collections import Counter
from collections.abc import Callable

from machines import MESH, Machine, Violation, mesh
from schema import NAMES, Table, generate, quoted

STEPS = 30
# Virtual seconds; several times the 10 s after which peers send the batches that an author has lost.
EXCHANGE_TIMEOUT = 60
# The rows of a large table. Exchanging one row takes 1,000 to 2,500 calls of sqlite3_step, most of them to poll, and a
# comparison of the table takes one or more per row.
BALLAST = 5000


class Refusal(Exception):
    """Mesh has said that it cannot share a table, which ends the story without a verdict."""


class Story:
    def __init__(self, seed: int) -> None:
        self.rng = random.Random(seed)
        self.tables = generate(self.rng)
        self.twin = sqlite3.connect(":memory:", isolation_level=None)
        # The neighbour is another database with the same schema, under another name.
        self.machines = [Machine(node, f"main-{node}", "production") for node in "ab"]
        self.neighbour = Machine("b", "neighbour", "app")
        self.has_ballast, self.serial = self.rng.random() < 0.25, 0

    @property
    def options(self) -> list[str]:
        counters = ",".join(f"{table.name}.hits" for table in self.tables if table.has_counter)
        return ["--tables", ",".join(table.name for table in self.tables), *(["--counters", counters] * bool(counters))]

    def fresh(self, prefix: str) -> str:
        self.serial += 1
        return f"{prefix}{self.serial}"

    def run(self, statement: str, machines: list[Machine]) -> None:
        self.twin.execute(statement)
        for machine in machines:
            machine.execute(statement)
        time.sleep(self.rng.choice([0, 0, 0.05, 2]))

    def view(self, database: sqlite3.Connection) -> list[tuple[object, ...]]:
        return [row for table in self.tables for row in table.view(database)]

    def accept_refusal(self, output: str) -> None:
        if "Unicode" in output and any(table.has_two_spellings for table in self.tables):
            raise Refusal("ended early, because Mesh refuses a name in two spellings")

    def settle(self) -> None:
        for machine in self.machines:
            machine.start(self.options)
        expected, end = self.view(self.twin), time.monotonic() + EXCHANGE_TIMEOUT
        time.sleep(1)
        while any((found := self.view(machine.database)) != expected for machine in self.machines):
            if time.monotonic() > end:
                self.accept_refusal(self.machines[0].command("--status").stdout)
                extra, missing = Counter(found) - Counter(expected), Counter(expected) - Counter(found)
                raise Violation(f"different: {[*extra][:3]} instead of {[*missing][:3]}")
            time.sleep(1)

    def label(self, table: Table, prefix: str) -> str:
        rows = self.twin.execute(f"SELECT label FROM {table.sql} WHERE label GLOB '{prefix}[0-9]*' ORDER BY 1")
        return self.rng.choice([label for (label,) in rows] or [""])

    def write(self, machine: Machine, table: Table, kind: str) -> None:
        label, parent = self.label(table, machine.node), self.label(self.tables[0], machine.node) or "first"
        if kind == "count" and table.has_counter:
            statement = f"UPDATE {table.sql} SET hits = hits + 1 WHERE label = 'first'"
        elif kind == "update" and label:
            column = quoted(self.rng.choice(table.columns))
            statement = f"UPDATE {table.sql} SET {column} = '{self.fresh('v')}' WHERE label = '{label}'"
        elif kind == "delete" and label and table.parent:
            statement = f"DELETE FROM {table.sql} WHERE label = '{label}'"
        elif kind == "replace" and label and table.parent:
            statement = table.insertion(label, parent, "OR REPLACE")
        else:
            statement = table.insertion(self.fresh(machine.node), parent)
        self.run(statement, [machine])

    def any_write(self) -> None:
        kind = self.rng.choice(["insert", "update", "update", "count", "delete", "replace"])
        self.write(self.rng.choice(self.machines), self.rng.choice(self.tables), kind)

    def work_offline(self) -> None:
        """Both machines add a parent and a child before they hear of each other's."""
        for machine in self.machines:
            machine.stop(signal.SIGTERM)
        for machine in self.machines:
            parent = self.fresh(machine.node)
            self.run(self.tables[0].insertion(parent), [machine])
            self.run(self.tables[1].insertion(self.fresh(machine.node), parent), [machine])
        self.settle()

    def insert_fixed_row(self) -> None:
        table, key = self.rng.choice(self.tables), self.rng.randint(-3, 0)
        self.run(table.insertion(f"fixed {key}", clause="OR IGNORE", key=str(key)), self.machines)

    def add_column(self, table: Table) -> None:
        name = self.rng.choice([name for name in NAMES if name not in table.columns] + [self.fresh("c")])
        table.columns.append(name)
        self.run(f"ALTER TABLE {table.sql} ADD COLUMN {quoted(name)}", self.machines)

    def rename_column(self, table: Table) -> None:
        old, table.columns[0] = table.columns[0], self.fresh("c")
        self.run(f"ALTER TABLE {table.sql} RENAME COLUMN {quoted(old)} TO {table.columns[0]}", self.machines)

    def rename_table(self, table: Table) -> None:
        # A legacy rename does not update the references to a table, nor the trigger for its counters.
        is_legacy, old = table.parent and self.rng.random() < 0.5, table.sql
        table.name = self.fresh("t")
        for machine in self.machines:
            machine.execute(f"PRAGMA legacy_alter_table = {int(bool(is_legacy))}")
        self.run(f"ALTER TABLE {old} RENAME TO {table.sql}", self.machines)
        for machine in self.machines:
            machine.execute("PRAGMA legacy_alter_table = 0")
        self.write(self.rng.choice(self.machines), table, self.rng.choice(["insert", "update", "replace"]))
        for machine in self.machines:
            if (answer := machine.command("--resume", "local")).returncode != 0:
                self.accept_refusal(answer.stdout)
                raise Violation(f"unasked: {answer.stdout.splitlines()[0]}, after the renaming of a table")

    def rebuild(self, table: Table) -> None:
        """Follows SQLite's recipe, which saves all indexes and triggers, with each statement in its own transaction."""
        machine = self.rng.choice(self.machines)
        query = "SELECT sql FROM sqlite_schema WHERE type <> 'table' AND tbl_name = ? AND sql NOT NULL"
        saved = [sql for (sql,) in machine.database.execute(query, [table.name])]
        names = ", ".join(quoted(row[1]) for row in machine.database.execute(f"PRAGMA table_info({table.sql})"))
        copy = [table.definition("new"), f"INSERT INTO new ({names}) SELECT {names} FROM {table.sql}"]
        for statement in [*copy, f"DROP TABLE {table.sql}", f"ALTER TABLE new RENAME TO {table.sql}", *saved]:
            machine.execute(statement)
            time.sleep(self.rng.choice([0, 0, 2]))

    def migrate(self) -> None:
        self.settle()
        self.rng.choice([self.add_column, self.rename_column, self.rename_table, self.rebuild])(
            self.rng.choice(self.tables)
        )
        self.settle()

    def cost(self, change: Callable[[], None]) -> int:
        before = self.machines[0].steps
        change()
        self.settle()
        return self.machines[0].steps - before

    def measure(self) -> None:
        """Takes the cheapest of three changes of a kind, to leave out periodic work and the building of indexes."""
        kind, table = self.rng.choice(["insert", "update", "delete", "replace", "column"]), self.rng.choice(self.tables)
        self.settle()

        def change() -> None:
            return self.add_column(table) if kind == "column" else self.write(self.machines[0], table, kind)

        if min(steps := [self.cost(change) for _ in range(3)]) > BALLAST:
            raise Violation(f"costly: {steps} steps for one {kind}")

    def stop(self) -> None:
        machine = self.rng.choice(self.machines)
        machine.stop(self.rng.choice([signal.SIGTERM, signal.SIGKILL]))
        for path in machine.side_files:
            if self.rng.random() < 0.2 and path.is_file():
                print(f"deleting {path}")
                path.unlink()

    def inspect(self) -> None:
        """Runs a command that must not change the rows, with or without the options of the attachment."""
        machine = self.rng.choice(self.machines)
        options = [self.rng.choice(["--verify", "--status", "--conflicts"])]
        options += self.rng.choice([[], ["--name", machine.group]])
        print(f"{machine.folder}: {options}\n{machine.command(*options).stdout}")

    def open_side_files(self) -> None:
        """Tries each file with SQLite, as a backup script does."""
        files = self.rng.choice(self.machines).side_files
        for path in filter(lambda path: path.is_file(), files):
            with contextlib.suppress(sqlite3.Error), contextlib.closing(sqlite3.connect(path)) as database:
                database.execute("SELECT count(*) FROM sqlite_schema")
        if gone := [path.name for path in files if not path.exists()]:
            raise Violation(f"claimed: SQLite has deleted {gone}")

    def create(self) -> None:
        for table in self.tables:
            for statement in table.creation(table.name):
                self.run(statement, [*self.machines, self.neighbour])
            if self.has_ballast:
                numbers = f"WITH n(i) AS (SELECT 2 UNION SELECT i + 1 FROM n WHERE i <= {BALLAST})"
                self.run(f"{numbers} INSERT INTO {table.sql} (id, label) SELECT i, 'x' || i FROM n", self.machines[:1])
        self.neighbour.execute(self.tables[0].insertion("neighbour"))

    def play(self) -> None:
        self.create()
        verdict = self.machines[0].command(*self.options, "--dry-run")
        print(verdict.stdout)
        if verdict.returncode == 1:
            self.accept_refusal(verdict.stdout)
            raise Violation("refused: the dry run")
        self.neighbour.start(self.options)
        self.settle()
        # Each seed leaves out some kinds of steps, so that a frequent fault does not hide a rare one (swarm testing).
        kinds = [self.insert_fixed_row, self.migrate, self.settle, self.stop, self.inspect, self.open_side_files]
        weights = {kind: 3 for kind in [*kinds, self.work_offline] if self.rng.random() < 0.6}
        weights |= {self.any_write: 12, self.measure: 4 * self.has_ballast}
        for step in self.rng.choices(list(weights), list(weights.values()), k=STEPS):
            step()
        self.settle()
        if (count := self.neighbour.database.execute("SELECT count(*) FROM parents, children").fetchone()[0]) != 2:
            raise Violation(f"mixed: another group has {count} pairs of rows instead of 2")


if __name__ == "__main__":
    mesh("init", "a", "b").check_returncode()
    for node in "ab":
        subprocess.Popen([MESH, "node", "run", node], stdout=subprocess.DEVNULL)
    try:
        Story(int(sys.argv[1])).play()
        print("result: held")
    except Refusal as refusal:
        print(f"result: {refusal}")
    except Violation as violation:
        print(f"result: FAILED, {violation}")
