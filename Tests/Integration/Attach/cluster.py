"""Real nodes with an attached database each, for the tests in this folder."""

import contextlib
import json
import os
import pathlib
import sqlite3
import subprocess
import tempfile
import time
import unittest
from concurrent.futures import ThreadPoolExecutor

MESH = os.path.join(os.environ["MESH_BUILD"], "mesh")
ATTACH = [MESH, "attach"]
WRITES = int(os.environ.get("MESH_ATTACH_WRITES", 20))
# Only a failing test waits this long.
TIMEOUT = 120


class ClusterTest(unittest.TestCase):
    """Starts the nodes a and b, whose databases are a.db and b.db."""

    names = "ab"

    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.processes = {}
        self.addCleanup(lambda: [self.stop(name) for name in list(self.processes)])
        self.mesh("init", *self.names)
        for name in self.names:
            self.start_node(name)

    def start_node(self, name):
        self.start(f"node-{name}", [MESH, "node", "run", name])

    def start(self, name, command):
        with open(self.folder / f"{name}.log", "a") as log:
            self.processes[name] = subprocess.Popen(command, cwd=self.folder, stdout=log, stderr=subprocess.STDOUT)

    def stop(self, name, kills=True):
        process = self.processes.pop(name)
        process.kill() if kills else process.terminate()
        process.wait()

    def mesh(self, *words, status=0):
        """Runs a command, checks its exit status and returns its output."""
        result = subprocess.run(
            [MESH, *words], cwd=self.folder, text=True, timeout=2 * TIMEOUT,
            stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        if status is not None:
            self.assertEqual(result.returncode, status, f"mesh {' '.join(words)}: {result.stdout}{self.logs()}")
        return result.stdout

    def command(self, name, *options, status=0):
        return self.mesh("attach", name, f"{name}.db", "--name", "app", *options, status=status)

    def attach(self, name, *options):
        self.start(name, [*ATTACH, name, f"{name}.db", "--name", "app", *options])

    def attach_all(self, *options):
        for name in self.names:
            self.attach(name, *options)
        for name in self.names:
            self.await_log(name, "is attached as well")

    def await_attached(self, name):
        self.eventually(lambda: self.status(name)["attached"], True)

    def resume(self, name, rows):
        """Answers the question with which syncing pauses."""
        self.eventually(lambda: bool(self.status(name)["paused"]), True)
        return self.command(name, "--resume", rows)

    def status(self, name):
        return json.loads(self.command(name, "--status", "--json", status=None))

    def path(self, name):
        return str(self.folder / f"{name}.db")

    def execute(self, name, script):
        with contextlib.closing(sqlite3.connect(self.path(name), timeout=TIMEOUT)) as database:
            database.executescript(script)

    def rows(self, name, query):
        with contextlib.closing(sqlite3.connect(self.path(name), timeout=TIMEOUT)) as database:
            return database.execute(query).fetchall()

    def log(self, name):
        return (self.folder / f"{name}.log").read_text()

    def logs(self):
        return "".join(f"\n{name}:\n{self.log(name)}" for name in self.names if (self.folder / f"{name}.log").exists())

    def eventually(self, read, expected):
        end, pause = time.monotonic() + TIMEOUT, 0.05
        while (value := read()) != expected and time.monotonic() < end:
            time.sleep(pause)
            pause = min(1.3 * pause, 1)
        self.assertEqual(value, expected, self.logs())

    def await_log(self, name, text):
        self.eventually(lambda: text if text in self.log(name) else "", text)

    def await_rows(self, query, expected):
        self.eventually(lambda: [self.rows(name, query) for name in self.names], [expected] * len(self.names))

    @contextlib.contextmanager
    def partition(self):
        """Keeps the databases from seeing each other's changes."""
        for name in self.names:
            self.mesh("channel", "pause", name, "tables/app")
        yield
        for name in self.names:
            self.mesh("channel", "resume", name, "tables/app")

    def concurrently(self, work):
        """Calls a function with the name of each database, in a thread each."""
        with ThreadPoolExecutor() as threads:
            list(threads.map(work, self.names))

    def assert_healthy(self, tables):
        """Checks that the tables are equal without repair, and that the files are consistent."""
        for table in tables:
            def differences(table=table):
                first, second = (set(self.rows(name, f"SELECT * FROM {table}")) for name in self.names)
                return first ^ second
            self.eventually(differences, set())
        self.command("a", "--verify")
        for name in self.names:
            self.assertEqual(self.rows(name, "PRAGMA integrity_check"), [("ok",)])
            self.assertEqual(self.rows(name, "PRAGMA foreign_key_check"), [])
            self.assertEqual(self.status(name)["differing_rows"], 0, self.logs())


class OneWriterTest(ClusterTest):
    def begin(self, script="CREATE TABLE notes (text); INSERT INTO notes VALUES ('first')"):
        """Makes a the writer, because only its file has a table, and the others its followers."""
        self.execute("a", script)
        for name in self.names:
            self.attach(name)
        for name in self.names[1:]:
            self.await_log(name, "has the writer's contents")

    def notes(self, name):
        return [text for (text,) in self.rows(name, "SELECT text FROM notes ORDER BY rowid")]

    def await_notes(self, *expected, names=None):
        for name in names or self.names:
            self.eventually(lambda name=name: self.notes(name), list(expected))

    def kept_notes(self, name):
        """Returns the notes of each copy that the status reports."""
        found = []
        for file in self.status(name)["kept_copies"]:
            with contextlib.closing(sqlite3.connect(self.folder / file)) as database:
                found.append([text for (text,) in database.execute("SELECT text FROM notes")])
        return found

    def assert_read_only(self, name):
        with self.assertRaisesRegex(sqlite3.OperationalError, "readonly"):
            self.execute(name, "DELETE FROM notes")
