"""What several writers leave to the operator: the name of a database, conflicts and going back."""

import pathlib
import shutil

from cluster import ATTACH, ClusterTest

TAGGED = "SELECT title, name FROM posts JOIN tags ON tags.id = tag ORDER BY title"


class ChoiceTests(ClusterTest):
    def setUp(self):
        super().setUp()
        for name in self.names:
            self.execute(
                name,
                """
                PRAGMA journal_mode = WAL;
                CREATE TABLE tags (id INT PRIMARY KEY NOT NULL, name TEXT);
                CREATE TABLE posts (title TEXT PRIMARY KEY NOT NULL, tag REFERENCES tags, views INT)""",
            )

    def post(self, name):
        self.execute(name, f"INSERT INTO tags VALUES (1, 'travel'); INSERT INTO posts VALUES ('{name}', 1, 0)")

    def test_databases_stay_apart_until_both_are_given_one_name(self):
        for key, name in enumerate(self.names):
            self.execute(name, f"INSERT INTO tags VALUES ({key}, '{name}')")
        self.assertIn("--name", self.mesh("attach", "b", "b.db", "--tables", "tags", status=2))
        self.attach("a", "--tables", "tags")
        self.start("b", [*ATTACH, "b", "b.db", "--tables", "tags", "--name", "other"])
        for name in self.names:
            self.await_attached(name)
            self.mesh("sync", name)
        for name in self.names:
            self.assertEqual((self.status(name)["peers"], self.rows(name, "SELECT name FROM tags")), ([], [(name,)]))
        self.stop("b")
        self.attach("b")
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
        self.stop("a", kills=False)
        self.start("a", [*ATTACH, "a", "a.db"])
        self.await_attached("a")
        self.assertIn("equal in", self.mesh("attach", "a", "a.db", "--verify"))
        self.stop("a", kills=False)
        shutil.copy(self.path("a"), self.path("test"))
        self.assertIn("add --name app", self.mesh("attach", "a", "test.db", status=2))
        other = pathlib.Path(self.path("a")).with_name("other")
        other.mkdir()
        shutil.copy(self.path("a"), other)
        self.assertIn("add --name app", self.mesh("attach", "a", "other/a.db", status=2))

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
