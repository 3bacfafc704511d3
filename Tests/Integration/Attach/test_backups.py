"""Backups of attached databases."""

import contextlib
import sqlite3
import subprocess
import time

from cluster import TIMEOUT, OneWriterTest


class BackupTests(OneWriterTest):
    def test_an_idle_file_has_its_commits(self):
        self.begin()
        with contextlib.closing(sqlite3.connect(self.path("a"), timeout=TIMEOUT)) as application:
            application.executescript("INSERT INTO notes VALUES ('second')")
            self.await_notes("first", "second")
            # Ten times what the guide promises, for a busy machine.
            time.sleep(2)
            for name in self.names:
                # Closing the file in this process would release the application's locks.
                subprocess.run(["cp", self.path(name), self.path(f"copy-{name}")], check=True)
                self.assertEqual(self.notes(f"copy-{name}"), ["first", "second"])

    def check_that_verifying_changes_nothing(self):
        def files():
            return {path.name: path.read_bytes() for path in self.folder.glob("backup.db*")}

        for name in self.names:
            with (
                contextlib.closing(sqlite3.connect(self.path(name), timeout=TIMEOUT)) as database,
                contextlib.closing(sqlite3.connect(self.path("backup"))) as backup,
            ):
                database.backup(backup)
            self.execute("a", f"INSERT INTO notes VALUES ('after the backup of {name}')")
            before = files()
            for options in ([], ["--name", "app"]):
                report = self.mesh("attach", name, "backup.db", "--verify", *options, status=2)
                self.assertIn('start "mesh attach"', report)
            after = files()
            self.assertEqual(after["backup.db"], before["backup.db"])
            self.assertEqual([file for file in after if "-mesh" in file], [])
            for file in after:
                (self.folder / file).unlink()
        self.await_notes("first", "after the backup of a", "after the backup of b")
        self.assertEqual([len(self.status(name)["peers"]) for name in self.names], [1, 1])

    def test_verifying_a_backup_of_one_writer_changes_nothing(self):
        self.begin()
        self.check_that_verifying_changes_nothing()

    def test_verifying_a_backup_of_several_writers_changes_nothing(self):
        for name in self.names:
            self.execute(name, """
                PRAGMA journal_mode = WAL;
                CREATE TABLE notes (text TEXT PRIMARY KEY NOT NULL); INSERT INTO notes VALUES ('first')""")
        self.attach_all("--tables", "notes")
        self.check_that_verifying_changes_nothing()
