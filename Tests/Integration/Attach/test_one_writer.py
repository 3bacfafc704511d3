"""A database with one writer, on real nodes."""

import contextlib
import os
import pathlib
import re
import socket
import sqlite3
import subprocess
import sys

from cluster import ATTACH, OneWriterTest


class OneWriterTests(OneWriterTest):
    def application(self, program, name, *seed):
        script = pathlib.Path(__file__).parent / "applications" / program
        return subprocess.check_output([sys.executable, script, self.path(name), *seed], text=True)

    def compare_with_plain(self, program):
        """Runs an application on each writer in turn, and on one plain database."""
        self.execute("a", "PRAGMA user_version = 1")
        self.attach("a", "--writer")
        self.attach("b", "--follow")
        self.await_log("b", "has the writer's contents")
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
        self.assert_read_only("b")
        self.assertIn("no attachment is running", self.command("b", "--status", status=1))
        self.command("b", "--detach")
        self.execute("b", "DELETE FROM notes")

    def test_a_take_over_ends_with_its_command(self):
        self.begin()
        with contextlib.closing(sqlite3.connect(self.path("a"), isolation_level=None)) as database:
            database.execute("BEGIN IMMEDIATE")
            self.start("command", [*ATTACH, "b", "b.db", "--take-over"])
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
        self.execute("a", "CREATE TABLE notes (text)")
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
        self.assertIn("--one-writer", self.command("a", "--writer", status=2))

    def test_the_status_names_the_writer_and_its_address_also_after_a_restart(self):
        self.begin()
        address = re.search(r"^listen (\S+)", (self.folder / "a/settings").read_text(), re.M)[1]
        writer = {"name": f"{socket.gethostname()}:{os.path.realpath(self.path('a'))}", "address": address}
        for name in self.names:
            self.eventually(lambda name=name: self.status(name)["writer"], writer)
        self.stop("b")
        self.attach("b")
        self.eventually(lambda: self.status("b")["writer"], writer)
        self.assertIn(f"the writer is {writer['name']} at {address}", self.command("b", "--status"))
