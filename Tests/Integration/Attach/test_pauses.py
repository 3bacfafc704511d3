"""Migrations after which several writers pause or hold changes, and the operator's answers."""

from cluster import ClusterTest

TABLE = "CREATE TABLE notes (id TEXT PRIMARY KEY NOT NULL, title TEXT)"
NOTES = "SELECT * FROM notes ORDER BY id"


class PauseTests(ClusterTest):
    def setUp(self):
        super().setUp()
        for name in self.names:
            self.execute(name, f"PRAGMA journal_mode = WAL; {TABLE}")
        self.execute("a", "INSERT INTO notes VALUES ('n1', 'milk')")
        self.attach_all("--tables", "notes")
        self.await_rows(NOTES, [("n1", "milk")])

    def create_again(self):
        """Empties the table of a by a migration, and writes on both machines during the pause."""
        self.assertIn("not paused", self.command("a", "--resume", "shared", status=2))
        self.execute("a", f"BEGIN IMMEDIATE; DROP TABLE notes; {TABLE}; COMMIT")
        self.await_log("a", "--resume shared")
        for name in self.names:
            self.execute(name, f"INSERT INTO notes VALUES ('{name}', 'meanwhile')")
        self.assertIn("1 of its rows are missing", self.status("a")["paused"])
        self.assertIn("mesh_attach_paused 1", self.command("a", "--metrics").splitlines())
        self.assertEqual(self.rows("a", NOTES), [("a", "meanwhile")])
        self.assertEqual(self.rows("b", NOTES), [("b", "meanwhile"), ("n1", "milk")])

    def test_resume_shared_takes_the_rows_back(self):
        self.create_again()
        self.command("a", "--resume", "shared")
        self.await_rows(NOTES, [("a", "meanwhile"), ("b", "meanwhile"), ("n1", "milk")])
        self.assertIsNone(self.status("a")["paused"])
        self.assert_healthy(["notes"])

    def test_resume_local_deletes_them_everywhere(self):
        self.create_again()
        self.command("a", "--resume", "local")
        self.await_rows(NOTES, [("a", "meanwhile"), ("b", "meanwhile")])
        self.assert_healthy(["notes"])

    def test_a_refused_schema_pauses_until_it_is_changed(self):
        self.execute("a", "CREATE UNIQUE INDEX titles ON notes (title); INSERT INTO notes VALUES ('n2', 'tea')")
        self.await_log("a", "notes (index titles)")
        self.assertIn("paused: several writers cannot merge this schema", self.command("a", "--status"))
        self.assertEqual(self.rows("b", NOTES), [("n1", "milk")])
        self.execute("a", "DROP INDEX titles")
        self.await_rows(NOTES, [("n1", "milk"), ("n2", "tea")])

    def test_changes_are_held_after_a_renamed_column_until_they_are_released(self):
        self.execute("a", "ALTER TABLE notes RENAME COLUMN title TO text; UPDATE notes SET text = 'tea'")
        self.await_log("b", "waiting for the same name for notes.title")
        self.assertEqual(self.rows("b", NOTES), [("n1", "milk")])
        self.command("b", "--release")
        self.await_rows(NOTES, [("n1", "tea")])
