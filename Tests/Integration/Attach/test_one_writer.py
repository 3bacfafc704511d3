"""A database with one writer, on real nodes."""

import contextlib
import os
import pathlib
import shutil
import sqlite3
import subprocess
import sys

from cluster import MESH, ClusterTest

NOTES = "CREATE TABLE notes (text); INSERT INTO notes VALUES ('first')"


class OneWriterTests(ClusterTest):
    def begin(self, script=NOTES):
        self.execute("a", script)
        self.attach("a", "--writer")
        self.attach("b", "--follow")
        self.await_log("b", "has the writer's contents")

    def application(self, program, name, *seed):
        script = pathlib.Path(__file__).parent / "applications" / program
        return subprocess.check_output([sys.executable, script, self.path(name), *seed], text=True)

    def compare_with_plain(self, program):
        """Runs an application on each writer in turn, and on one plain database."""
        self.begin("PRAGMA user_version = 1")
        for seed, name in enumerate("aba"):
            self.command(name, "--take-over")
            self.application(program, name, str(seed))
        expected = self.application(program, "plain", "0", "1", "2")
        self.assertGreater(len(expected.splitlines()), 30)
        self.command("a", "--verify")
        self.assertEqual([self.application(program, name) for name in self.names], [expected] * 2)

    def test_optuna_shows_the_same_as_on_one_database(self):
        self.compare_with_plain("study.py")

    def test_django_with_trees_and_tags_shows_the_same_as_on_one_database(self):
        self.compare_with_plain("library.py")

    def test_a_follower_refuses_writes_until_it_is_detached(self):
        self.begin()
        self.assertIn("another", self.command("b", "--detach", status=2))
        self.stop("b")
        with self.assertRaisesRegex(sqlite3.OperationalError, "readonly"):
            self.execute("b", "DELETE FROM notes")
        self.assertIn("no attachment is running", self.command("b", "--status", status=1))
        self.command("b", "--detach")
        self.execute("b", "DELETE FROM notes")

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

    def test_a_replaced_file_of_the_writer_does_not_overwrite_its_follower(self):
        self.begin()
        self.stop("a")
        for suffix in ("", "-wal", "-shm"):
            shutil.move(self.path("a") + suffix, self.path("old") + suffix)
        self.execute("a", "CREATE TABLE notes (text)")
        self.attach("a", "--writer")
        self.await_log("a", "was replaced")
        self.command("b", "--take-over", "--force")
        self.await_rows("SELECT text FROM notes", [("first",)])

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

    def test_a_take_over_ends_with_its_command(self):
        self.begin()
        with contextlib.closing(sqlite3.connect(self.path("a"), isolation_level=None)) as database:
            database.execute("BEGIN IMMEDIATE")
            self.start("command", [MESH, "attach", "b", "b.db", "--take-over"])
            self.command("b", "--verify")
            self.stop("command")
            for _ in range(2):
                self.command("b", "--verify")
        self.command("a", "--verify")
        self.assertEqual(self.status("a")["role"], "writer")

    def test_a_follower_behind_a_link_remembers_its_role_and_its_age(self):
        os.symlink("target.db", self.path("b"))
        self.begin()
        self.command("b", "--verify")
        self.stop("b")
        self.assertEqual((self.status("b")["term"], type(self.status("b")["age_seconds"])), (1, int))
        self.assertEqual(os.stat(self.path("b")).st_mode & 0o777, 0o600)

    def test_asking_about_a_database_does_not_change_it(self):
        self.execute("a", NOTES)
        for option, status in {"--status": 1, "--metrics": 0, "--conflicts": 0, "--verify": 2}.items():
            self.command("a", option, status=status)
        self.assertEqual(self.rows("a", "SELECT name FROM sqlite_schema"), [("notes",)])

    def test_the_two_modes_do_not_mix(self):
        self.execute("a", "CREATE TABLE notes (id TEXT PRIMARY KEY NOT NULL)")
        self.assertIn("for several writers", self.command("a", "--writer", "--tables", "notes", status=2))
        self.assertIn("--name", self.mesh("attach", "a", "a.db", "--writer", status=2))
        self.attach("a", "--tables", "notes")
        self.await_log("a", "is attached")
        self.stop("a")
        self.assertIn("--unshare", self.command("a", "--writer", status=2))
