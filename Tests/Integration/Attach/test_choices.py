"""What `mesh attach` leaves to the operator: risky tables, the group of a file, duplicates and going back."""

import shutil

from cluster import ClusterTest

TAGGED = "SELECT title, name FROM posts JOIN tags ON tags.id = tag ORDER BY title"


class ChoiceTests(ClusterTest):
    def setUp(self):
        super().setUp()
        for name in self.names:
            self.execute(
                name,
                """
                PRAGMA journal_mode = WAL;
                CREATE TABLE tags (id INTEGER PRIMARY KEY, name TEXT UNIQUE);
                CREATE TABLE posts (title TEXT PRIMARY KEY NOT NULL, tag REFERENCES tags, views INT)""",
            )

    def post(self, name):
        self.execute(name, f"INSERT INTO tags (name) VALUES ('travel'); INSERT INTO posts VALUES ('{name}', 1, 0)")

    def test_the_dry_run_and_the_start_agree(self):
        tables = ["--tables", "tags,posts"]
        report = self.command("a", *tables, "--dry-run")
        self.assertIn("posts is safe", report)
        risks = [line for line in report.splitlines() if line.startswith("tags is at risk")]
        self.assertEqual(len(risks), 2, report)
        self.command("a", *tables, "--dry-run", "--strict", status=1)
        self.assertIn("--strict refuses tags", self.command("a", *tables, "--strict", status=2))
        self.assertEqual(self.rows("a", "SELECT name FROM sqlite_schema WHERE type = 'trigger'"), [])
        self.attach("a", *tables)
        self.await_log("a", "is attached")
        self.assertLessEqual(set(risks), set(self.log("a").splitlines()))
        self.stop("a")
        for action, status in (["--dry-run"], 1), ([], 2):
            report = self.command("a", *tables, "--counters", "posts.views", *action, status=status)
            self.assertIn("already shared with different rules", report)

    def test_a_migration_that_adds_a_risk_is_reported_and_stops_a_strict_attachment(self):
        for name in self.names:
            self.execute(name, "CREATE TABLE trees (name TEXT PRIMARY KEY NOT NULL)")
        self.attach_all("--tables", "trees", "--strict")
        self.execute("a", "ALTER TABLE trees ADD COLUMN tag REFERENCES tags; INSERT INTO trees VALUES ('oak', 1)")
        self.await_log("a", "trees is at risk: tag refers to tags")
        self.await_log("a", "--strict refuses trees")
        self.assertIn("error: --strict refuses trees", self.command("a", "--status"))
        self.assertEqual(self.rows("b", "SELECT name FROM trees"), [])
        self.execute("a", "ALTER TABLE trees DROP COLUMN tag")
        self.await_rows("SELECT name FROM trees", [("oak",)])

    def test_a_file_stays_in_its_group(self):
        self.attach_all("--tables", "tags,posts")
        self.processes["a"].terminate()
        self.processes.pop("a").wait()
        self.assertIn("equal in", self.mesh("attach", "a", "a.db", "--verify"))
        shutil.copy(self.path("a"), self.path("test"))
        self.assertIn("add --name app", self.mesh("attach", "a", "test.db", status=2))

    def test_duplicates_are_reported_until_they_are_merged(self):
        self.attach_all("--tables", "tags,posts")
        with self.partition():
            for name in self.names:
                self.post(name)
        advice = '"--merge-duplicates tags" merges'
        for name in self.names:
            self.await_log(name, advice)
        self.assertIn(advice, self.command("a", "--status"))
        self.assertIn(advice, self.command("a", "--verify", status=1))
        self.assertIn("merged 1 row", self.command("a", "--merge-duplicates", "tags"))
        self.await_rows(TAGGED, [("a", "travel"), ("b", "travel")])
        self.assert_healthy(["tags", "posts"])

    def test_one_command_goes_back_on_all_machines(self):
        self.attach_all("--tables", "tags,posts")
        self.post("a")
        self.await_rows(TAGGED, [("a", "travel")])
        self.execute("a", f"VACUUM INTO '{self.path('backup')}'")
        self.execute("b", "DELETE FROM posts; UPDATE tags SET name = 'mistake'")
        self.await_rows("SELECT name FROM tags", [("mistake",)])
        self.assertIn("no such file", self.command("a", "--revert-to", "missing.db", status=2))
        self.command("a", "--revert-to", "backup.db")
        self.await_rows(TAGGED, [("a", "travel")])
        self.assert_healthy(["tags", "posts"])
