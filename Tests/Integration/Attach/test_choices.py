"""What `mesh attach` leaves to the operator: risky tables, the group of a file, duplicates and going back."""

import shutil

from cluster import MESH, ClusterTest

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
        self.assertNotIn("safe", report)
        self.assertIn("not checked: rules that only your application enforces", report)
        risks = [line for line in report.splitlines() if line.startswith(("risk: ", "hint: ", "  in: "))]
        self.assertEqual(risks[1::2], ["  in: tags.id", "  in: tags.name", "  in: posts.views"], report)
        self.assertIn('to posts, use one writer: "mesh attach --writer" on one machine', report)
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
        self.await_log("a", "in: trees.tag -> tags")
        self.await_log("a", "--strict refuses trees")
        self.assertIn("error: --strict refuses trees", self.command("a", "--status"))
        self.assertEqual(self.rows("b", "SELECT name FROM trees"), [])
        self.execute("a", "ALTER TABLE trees DROP COLUMN tag")
        self.await_rows("SELECT name FROM trees", [("oak",)])

    def test_hints_do_not_stop_a_strict_attachment_and_a_new_child_table_is_named(self):
        for name in self.names:
            self.execute(name, "CREATE TABLE trees (name TEXT PRIMARY KEY NOT NULL, parent REFERENCES trees, total)")
        self.assertIn("can form a cycle", self.command("a", "--tables", "trees", "--strict", "--dry-run"))
        self.attach_all("--tables", "trees", "--strict")
        self.execute("a", "CREATE TABLE leaves (tree REFERENCES trees); INSERT INTO trees (name) VALUES ('oak')")
        self.await_log("a", "in: leaves -> trees")
        self.await_rows("SELECT name FROM trees", [("oak",)])

    def attach_by_file_name(self, name, *options):
        """Attaches a database whose name comes from its file, which is the same on both machines."""
        if not (self.folder / f"in-{name}").exists():
            (self.folder / f"in-{name}").mkdir()
            (self.folder / f"{name}.db").rename(self.folder / f"in-{name}/db.sqlite3")
            (self.folder / f"{name}.db").symlink_to(f"in-{name}/db.sqlite3")
        self.start(name, [MESH, "attach", name, f"in-{name}/db.sqlite3", "--tables", "tags", *options])

    def test_databases_with_one_file_name_stay_apart_until_both_are_given_the_name(self):
        self.execute("b", "CREATE TABLE another_application (a)")
        for name in self.names:
            self.execute(name, f"INSERT INTO tags (name) VALUES ('{name}')")
        self.attach_by_file_name("a", "--name", "db")
        self.attach_by_file_name("b")
        for name in self.names:
            self.await_log(name, "is not known to be the same database")
            self.assertIn("give both the same --name", self.mesh("attach", name, f"in-{name}/db.sqlite3", "--status"))
            self.assertEqual(self.rows(name, "SELECT name FROM tags"), [(name,)])
        self.stop("b")
        self.attach_by_file_name("b", "--name", "db")
        self.await_rows("SELECT name FROM tags ORDER BY 1", [("a",), ("b",)])

    def test_databases_with_one_file_name_sync_once_they_have_had_the_same_schema(self):
        self.execute("b", "ALTER TABLE tags ADD COLUMN colour; INSERT INTO tags (name) VALUES ('b')")
        for name in self.names:
            self.attach_by_file_name(name)
        self.await_log("a", "is not known to be the same database")
        self.execute("a", "ALTER TABLE tags ADD COLUMN colour")
        self.await_rows("SELECT name FROM tags", [("b",)])
        self.await_log("a", "has the same file name and schema, so it counts as a replica")
        self.stop("a")
        self.execute("a", "CREATE TABLE cache (a); INSERT INTO tags (name) VALUES ('a')")
        self.attach_by_file_name("a")
        self.await_rows("SELECT name FROM tags ORDER BY 1", [("a",), ("b",)])

    def test_a_conflict_is_readable_with_sql_until_it_is_dismissed(self):
        self.attach_all("--tables", "tags,posts", "--unlisted", "posts.views")
        self.post("a")
        self.await_rows(TAGGED, [("a", "travel")])
        with self.partition():
            for views, name in enumerate(self.names, 1):
                self.execute(name, f"UPDATE tags SET name = '{name}'; UPDATE posts SET views = {views}")
        lost = "SELECT table_name, row_key, column_name, lost_value FROM mesh_lost_values"
        self.await_rows(lost, [("tags", 1, "name", "a")])
        self.execute("b", "UPDATE tags SET name = 'later'")
        self.await_rows(TAGGED, [("a", "later")])
        self.command("a", "--dismiss", "all")
        self.assertEqual([self.rows(name, lost) for name in self.names], [[], [("tags", 1, "name", "a")]])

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
