"""The schemas that several writers refuse, and the SQL that Mesh offers for them."""

import shutil
import subprocess

from cluster import ClusterTest

TABLES = ["--tables", "tags,posts,words"]
CONTENTS = "SELECT title, name, word FROM posts JOIN tags ON tags.id = tag, words"


class RefusalTests(ClusterTest):
    def setUp(self):
        super().setUp()
        self.execute("a", """
            CREATE TABLE tags (id INTEGER PRIMARY KEY, name TEXT UNIQUE);
            CREATE TABLE posts (title TEXT PRIMARY KEY, tag REFERENCES tags ON DELETE CASCADE);
            CREATE INDEX by_tag ON posts (tag);
            CREATE TABLE words (word TEXT COLLATE NOCASE PRIMARY KEY NOT NULL, uses INTEGER);
            INSERT INTO tags VALUES (1, 'travel'); INSERT INTO posts VALUES ('Rome', 1);
            INSERT INTO words VALUES ('via', 1)""")

    def files(self):
        return {path.name: path.read_bytes() for path in self.folder.glob("a.db*")}

    def test_a_refused_file_is_unchanged_and_the_printed_sql_makes_it_safe(self):
        before = self.files()
        reports = [self.command("a", *TABLES, "--dry-run", status=1), self.command("a", *TABLES, status=2)]
        self.assertEqual(self.files(), before)
        self.assertEqual("mesh: a.db: " + reports[0], reports[1])
        places = [line.split(":")[0].strip() for line in reports[0].splitlines() if line.startswith("  ")]
        self.assertCountEqual(places, ["tags.id", "tags.name", "posts.title", "words.word"])
        script = "PRAGMA foreign_keys = ON;\n" + reports[0].partition("run this on every machine:\n")[2]
        if shutil.which("sqlite3"):
            subprocess.run(["sqlite3", "-bail", self.path("a")], input=script, text=True, check=True)
        else:
            self.execute("a", script)
        self.assertEqual(self.rows("a", CONTENTS), [("Rome", "travel", "via")])
        self.assertEqual(self.rows("a", "SELECT name FROM sqlite_schema WHERE sql LIKE 'CREATE INDEX%'"), [("by_tag",)])
        report = self.command("a", *TABLES, "--dry-run")
        self.assertIn("not checked: rules that only your application enforces", report)
        self.attach("a", *TABLES)
        self.await_log("a", "is attached")
        self.execute("a", "INSERT INTO tags (name) VALUES ('travel')")
        self.stop("a")
        for action, status in (["--dry-run"], 1), ([], 2):
            report = self.command("a", *TABLES, "--counters", "words.uses", *action, status=status)
            self.assertIn("already shared with different rules", report)
