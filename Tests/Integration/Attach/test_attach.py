"""The status, log and verification of `mesh attach`, and what it does when files change."""

import base64
import contextlib
import os
import shutil
import sqlite3
import subprocess
import threading
import time
from concurrent.futures import ThreadPoolExecutor

from cluster import ATTACH, TIMEOUT, ClusterTest

NOTES = "SELECT id, title FROM notes ORDER BY id"


class NotesTest(ClusterTest):
    def setUp(self):
        super().setUp()
        for name in self.names:
            self.execute(name, """
                PRAGMA journal_mode = WAL;
                CREATE TABLE notes (id TEXT PRIMARY KEY NOT NULL, title TEXT, views INTEGER DEFAULT 0);
                CREATE TABLE tags (id TEXT PRIMARY KEY NOT NULL, note TEXT REFERENCES notes, data BLOB)""")
        self.execute("a", "INSERT INTO notes VALUES ('n1', 'milk', 0); INSERT INTO tags VALUES ('t1', 'n1', x'00')")

    def attach_notes(self, *options):
        self.attach_all("--tables", "notes,tags", "--counters", "notes.views", *options)
        self.await_rows(NOTES, [("n1", "milk")])


class VerificationTests(NotesTest):
    def lose_rows(self, name, condition):
        """Removes rows together with every trace of them, so that no scan of this one file can notice it."""
        self.processes[name].terminate()
        self.processes.pop(name).wait()
        self.execute(name, f"""
            DELETE FROM mesh_rows WHERE EXISTS (SELECT 1 FROM notes WHERE {condition} AND instr(k, CAST(id AS BLOB)));
            DELETE FROM notes WHERE {condition}; DELETE FROM mesh_notes""")

    def test_changes_that_no_trigger_sees_are_sent(self):
        self.attach_notes()
        with contextlib.closing(sqlite3.connect(self.path("a"), timeout=TIMEOUT)) as database:
            with database.blobopen("tags", "data", 1) as blob:
                blob.write(b"x")
        self.await_rows("SELECT data FROM tags", [(b"x",)])
        self.assertEqual(self.status("a")["missed_changes"], 1)

    def test_verify_finds_and_repairs_exactly_the_differing_rows(self):
        self.attach_notes("--verify-interval", "0")
        self.execute("a", """
            WITH RECURSIVE s(i) AS (SELECT 100 UNION ALL SELECT i + 1 FROM s WHERE i < 999)
            INSERT INTO notes SELECT 'n' || i, i, 1 FROM s""")
        self.await_rows("SELECT count(*) FROM notes", [(901,)])
        # More rows than the first symbols can decode.
        self.lose_rows("b", "id LIKE 'n5%'")
        self.attach("b", "--verify-interval", "0")
        self.await_attached("b")
        self.assertIn("0 rows from here and 100 rows ('n5", self.command("b", "--verify"))
        self.await_rows("SELECT count(*), sum(views) FROM notes", [(901, 900)])
        self.assertIn("notes differs", self.log("a"))
        self.assertEqual(self.status("a")["differing_rows"], 100)

    def test_verify_ignores_the_case_of_a_table_name(self):
        self.execute("b", "ALTER TABLE notes RENAME TO other; ALTER TABLE other RENAME TO Notes")
        self.attach_notes("--verify-interval", "0")
        self.lose_rows("b", "id = 'n1'")
        self.attach("b", "--verify-interval", "0")
        self.await_attached("b")
        self.assertIn("equal in", self.command("b", "--verify"))
        self.await_rows(NOTES, [("n1", "milk")])

    def test_a_running_attachment_repairs_by_itself(self):
        self.attach_notes("--verify-interval", "0")
        self.lose_rows("b", "id = 'n1'")
        self.assertEqual(self.rows("b", NOTES), [])
        self.attach("b", "--verify-interval", "1")
        self.await_log("b", "1 row ('n1') from there")
        self.await_rows(NOTES, [("n1", "milk")])
        self.eventually(lambda: self.status("b")["peers"][0]["verified_at"] is not None, True)

    def test_both_sides_can_verify_while_one_is_written(self):
        self.attach_notes("--verify-interval", "0")
        is_done = threading.Event()

        def write():
            while not is_done.wait(0.05):
                self.execute("a", "UPDATE notes SET views = views + 1")

        with ThreadPoolExecutor() as threads:
            writer = threads.submit(write)
            try:
                for name in self.names:
                    self.eventually(lambda name=name: "equal in" in self.command(name, "--verify", status=None), True)
            finally:
                is_done.set()
            writer.result()
        self.assertEqual([self.status(name)["differing_rows"] for name in self.names], [0, 0])

    def test_verify_fails_for_tables_that_cannot_become_equal(self):
        self.execute("b", """
            DROP TABLE tags; CREATE TABLE tags (id TEXT PRIMARY KEY NOT NULL, note TEXT CHECK (note = ''), data)""")
        self.attach_notes("--verify-interval", "0")
        self.execute("a", "ALTER TABLE notes ADD COLUMN colour")
        report = self.command("a", "--verify", status=1)
        self.assertIn("tags still differs", report)
        self.assertIn("notes was not compared: it has other columns", report)
        self.assertEqual(self.status("a")["peers"][0]["different_tables"], ["tags"])
        self.command("b", "--unshare", "tags")
        self.execute("a", "ALTER TABLE notes DROP COLUMN colour")
        report = self.command("a", "--verify", status=1)
        self.assertRegex(report, "tags was not compared: .* does not share it")

    def test_a_comparison_that_leaves_tables_out_verifies_neither_side(self):
        self.attach("a", "--tables", "notes,tags", "--verify-interval", "0")
        self.attach("b", "--tables", "notes", "--verify-interval", "0")
        self.await_rows(NOTES, [("n1", "milk")])
        self.await_log("b", "waiting for the table tags")
        self.assertRegex(self.command("b", "--verify"), "(?s)waiting for the table tags.*equal in")
        self.assertIsNone(self.status("a")["peers"][0]["verified_at"])
        self.command("a", "--verify", status=1)
        peer = self.status("a")["peers"][0]
        self.assertEqual((peer["verified_at"], peer["uncompared_tables"]), (None, ["tags"]))
        self.assertIn("not verified yet\n  tags was not compared", self.command("a", "--status"))
        self.assertRegex(self.command("a", "--metrics"), r"mesh_attach_uncompared_tables\{.*\} 1")
        self.execute("a", "ALTER TABLE notes ADD COLUMN colour")
        self.command("b", "--verify", status=1)
        self.assertIn("not verified, last found equal", self.command("b", "--status"))

    def test_a_peer_is_verified_only_as_long_as_the_comparison_covers_the_tables(self):
        self.attach_notes("--verify-interval", "0")

        def verified():
            return [self.status(name)["peers"][0]["verified"] for name in self.names]

        self.command("a", "--verify")
        self.assertEqual(verified(), [True, True])
        self.execute("a", "CREATE TABLE x AS SELECT * FROM tags; DROP TABLE tags; ALTER TABLE x RENAME TO tags")
        self.assertFalse(verified()[0])
        # Without its key the table pauses a, which tells b.
        self.await_log("a", "syncing is paused")
        for name in self.names:
            self.assertIn("syncing is paused", self.command(name, "--verify", status=1))
        self.assertEqual(verified(), [False, False])


class StatusTests(NotesTest):
    def test_a_schema_that_needs_a_newer_sqlite_is_reported(self):
        self.attach_notes()
        self.execute("a", """
            BEGIN IMMEDIATE; CREATE VIEW w AS SELECT 1; PRAGMA writable_schema = ON;
            UPDATE sqlite_schema SET sql = sql || ' FUTURE SYNTAX' WHERE name = 'w'; COMMIT""")
        self.assertIn("Mesh uses SQLite version 3.", self.command("a", "--status", status=1))
        self.assertIn("malformed", self.status("a")["error"])
        self.assertIn("mesh_attach_up 0", self.command("a", "--metrics").splitlines())

    def test_other_merge_rules_are_not_reported_as_waiting(self):
        self.attach("a", "--tables", "notes", "--counters", "notes.views")
        self.attach("b", "--tables", "notes")
        self.await_rows(NOTES, [("n1", "milk")])
        self.await_log("b", "a peer has another merge rule for notes.views")
        status = self.status("b")
        self.assertEqual((status["waiting"], status["different_rules"]), ([], ["notes.views"]))
        self.assertNotIn("waiting", self.command("b", "--conflicts"))

    def test_status_log_and_metrics_show_what_needs_attention(self):
        self.assertIn("not attached", self.command("a", "--status", status=1))
        self.execute("a", "INSERT INTO notes VALUES ('n2', 'tea', 0)")
        self.execute("b", """
            DROP TABLE notes;
            CREATE TABLE notes (id TEXT PRIMARY KEY NOT NULL, title TEXT, views INTEGER DEFAULT 0 CHECK (views < 9))""")
        self.attach_all("--tables", "notes,tags")
        self.await_rows("SELECT count(*) FROM notes", [(2,)])
        with self.partition():
            for name in self.names:
                self.execute(name, f"UPDATE notes SET title = '{name}' WHERE id = 'n1'")
            self.execute("a", "INSERT INTO notes VALUES ('n3', 'refused by b', 9)")
            self.execute("a", "INSERT INTO tags VALUES ('t2', 'missing', NULL)")
            self.eventually(lambda: self.status("a")["peers"][0]["lag_seconds"] > 0, True)
            self.assertIn("unacknowledged, lag", self.command("a", "--status"))
        self.execute("a", "ALTER TABLE tags ADD COLUMN batch_no; UPDATE tags SET batch_no = 1")
        self.await_log("b", "remote changes are waiting for the column tags.batch_no")
        self.await_log("b", "1 conflict, 1 parked row, 1 orphan")
        self.assertEqual([changes["reason"] for changes in self.status("b")["waiting"]], ["the column tags.batch_no"])
        metrics = self.command("b", "--metrics").splitlines()
        for sample in ["up", "conflicts", "parked_rows", "orphans", 'waiting{reason="the column tags.batch_no"}']:
            self.assertIn(f"mesh_attach_{sample} 1", metrics)
        self.assertIn("t2", self.command("b", "--conflicts"))
        self.execute("b", "ALTER TABLE tags ADD COLUMN batch_no")
        self.await_log("b", "no longer waiting for the column tags.batch_no")
        self.eventually(lambda: self.status("a")["peers"][0]["unacknowledged_batches"], 0)

    def test_local_changes_are_sent_while_the_application_holds_the_write_lock(self):
        self.attach_notes()
        with contextlib.closing(sqlite3.connect(self.path("a"), timeout=TIMEOUT, isolation_level=None)) as database:
            database.executescript("UPDATE notes SET title = 'tea'; BEGIN IMMEDIATE")
            self.await_rows(NOTES, [("n1", "tea")])


class FileTests(NotesTest):
    def test_a_backup_replaces_the_file_of_a_running_attachment(self):
        self.execute("a", "PRAGMA journal_mode = DELETE")
        self.attach_notes()
        self.execute("a", f"VACUUM INTO '{self.path('backup')}'")
        self.execute("a", "UPDATE notes SET views = views + 1")
        self.await_rows("SELECT views FROM notes", [(1,)])
        shutil.move(self.path("backup"), self.path("a"))
        self.execute("a", "UPDATE notes SET views = views + 10")
        self.await_rows("SELECT views FROM notes", [(11,)])
        self.eventually(lambda: [len(self.status(name)["peers"]) for name in self.names], [1, 1])

    def test_a_restore_that_undoes_only_remote_changes_fetches_them_again(self):
        self.attach_notes()
        with (
            contextlib.closing(sqlite3.connect(self.path("b"), timeout=TIMEOUT)) as database,
            contextlib.closing(sqlite3.connect(":memory:")) as backup,
        ):
            self.command("b", "--verify")
            database.backup(backup)
            self.execute("a", "UPDATE notes SET title = 'tea'")
            self.await_rows(NOTES, [("n1", "tea")])
            self.status("b")
            backup.backup(database)
        self.await_rows(NOTES, [("n1", "tea")])

    def test_increments_count_once_although_the_file_is_moved_without_its_side_files(self):
        self.attach_notes()
        count = 0
        # Mesh writes its bookkeeping to the file only when the application pauses.
        while self.rows("b", "SELECT views FROM notes") == [(0,)]:
            self.execute("a", "UPDATE notes SET views = views + 1")
            count += 1
            time.sleep(0.1)
        self.stop("a")
        self.execute("a", "PRAGMA wal_checkpoint(TRUNCATE)")
        shutil.move(self.path("a"), self.path("moved"))
        self.execute("moved", "UPDATE notes SET views = views + 1000")
        self.start("a", [*ATTACH, "a", "moved.db", "--name", "app"])
        self.eventually(lambda: self.rows("b", "SELECT views >= 1000 FROM notes"), [(1,)])
        self.mesh("attach", "a", "moved.db", "--name", "app", "--verify")
        for name in ("moved", "b"):
            self.assertEqual(self.rows(name, "SELECT views FROM notes"), [(count + 1000,)])

    def test_a_second_attachment_is_refused_although_the_sidecar_is_deleted(self):
        self.attach_notes()
        os.remove(self.path("a") + "-mesh")
        self.assertIn("is running for this database", self.command("a", status=2))

    def test_a_merge_rule_may_quote_a_semicolon(self):
        rules = "notes.title = a || ';' || b; tags.data = max(a, b);"
        self.assertIn("can be shared", self.command("a", "--tables", "notes,tags", "--merges", rules, "--dry-run"))

    def test_the_command_line_survives_a_renamed_table(self):
        self.attach_notes()
        self.stop("a")
        for name in self.names:
            self.execute(name, "ALTER TABLE notes RENAME TO memos")
        self.execute("a", "UPDATE memos SET views = 5")
        self.attach("a", "--tables", "notes,tags", "--counters", "notes.views")
        for name in self.names:
            self.resume(name, "local")
        self.await_rows("SELECT views FROM memos", [(5,)])
        self.await_log("a", "--tables names notes, which was renamed or dropped")


class FormatTests(NotesTest):
    def test_peers_of_other_formats_are_reported(self):
        self.attach("a", "--tables", "notes,tags")
        self.await_log("a", "is attached")
        # A status of format 1 has a version, a location, an origin, two vectors, a peer, a time and an incarnation.
        now = int(time.time())
        unix_time = bytes([now >> shift & 127 | 128 for shift in range(0, 28, 7)] + [now >> 28])
        statuses = {7: b"\x01\x03old\x01o\x00\x00\x00" + unix_time + b"\x01", 8: b"\x09"}
        body = "&".join(f"{key}={base64.b64encode(value).decode()}" for key, value in statuses.items())
        curl = ["curl", "-sf", "--unix-socket", "a/control", "http://mesh/channels/tables%2Fapp/changes"]
        self.eventually(
            lambda: subprocess.run([*curl, "-X", "PATCH", "-d", body], cwd=self.folder, capture_output=True).returncode,
            0)
        self.await_log("a", "old is attached as well, but it runs an older mesh")
        self.await_log("a", "the status of n8 was written by a newer mesh")
        self.assertIn("old was not compared", self.command("a", "--verify", status=1))
