"""When a machine keeps a copy of rows that the writer lacks, and when it must not."""

import contextlib
import os
import shutil
import sqlite3

from cluster import TIMEOUT, OneWriterTest


class KeptCopyTests(OneWriterTest):
    def test_the_roles_outlast_the_options_and_a_deposed_writer_keeps_its_changes(self):
        self.begin()
        self.stop("a")
        self.execute("a", "INSERT INTO notes VALUES ('unsent')")
        self.command("b", "--take-over", "--force")
        self.execute("b", "INSERT INTO notes VALUES ('later')")
        self.stop("b")
        self.attach("a", "--writer")
        self.attach("b", "--follow")
        self.await_rows("SELECT text FROM notes", [("first",), ("later",)])
        self.assertEqual(self.status("a")["kept_copies"], ["a.db-mesh-kept-1"])
        os.rename(self.folder / "a.db-mesh-kept-1", self.path("kept"))
        self.assertEqual(self.rows("kept", "SELECT text FROM notes"), [("first",), ("unsent",)])

    def test_a_follower_keeps_a_copy_if_a_backup_replaces_the_writers_file_but_not_for_later_commits(self):
        self.begin()
        self.execute("a", f"VACUUM INTO '{self.path('backup')}'")
        self.stop("a", kills=False)
        self.execute("a", "INSERT INTO notes VALUES ('meanwhile')")
        self.attach("a", "--writer")
        self.await_rows("SELECT text FROM notes", [("first",), ("meanwhile",)])
        self.assertEqual(self.status("b")["kept_copies"], [])
        self.stop("a", kills=False)
        self.execute("a", "PRAGMA wal_checkpoint(TRUNCATE)")
        shutil.copyfile(self.path("backup"), self.path("a"))
        self.attach("a", "--writer")
        self.await_rows("SELECT text FROM notes", [("first",)])
        os.rename(self.folder / "b.db-mesh-kept-1", self.path("kept"))
        self.assertEqual(self.rows("kept", "SELECT text FROM notes"), [("first",), ("meanwhile",)])

    def test_commits_after_a_crash_of_the_writers_attachment_leave_no_copy(self):
        self.begin()
        with contextlib.closing(sqlite3.connect(self.path("a"), timeout=TIMEOUT)) as application:
            application.executescript("INSERT INTO notes VALUES ('second')")
            self.await_notes("first", "second")
            self.stop("a")
            application.executescript("DELETE FROM notes WHERE text = 'first'; UPDATE notes SET text = 'changed'")
            self.attach("a")
            self.await_notes("changed")
        self.assertEqual([self.kept_notes(name) for name in self.names], [[], []])

    def test_an_older_backup_over_the_file_of_a_crashed_writer_leaves_a_copy(self):
        self.begin()
        self.execute("a", f"VACUUM INTO '{self.path('backup')}'; INSERT INTO notes VALUES ('second')")
        self.await_notes("first", "second")
        self.stop("a")
        for suffix in ("-wal", "-shm"):
            os.remove(self.path("a") + suffix)
        shutil.copyfile(self.path("backup"), self.path("a"))
        self.attach("a")
        self.await_notes("first")
        self.assertEqual(self.kept_notes("b"), [["first", "second"]])
