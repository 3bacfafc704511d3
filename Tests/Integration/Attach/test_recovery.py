"""How a database gets a writer again, after that has lost or moved its file, or is gone."""

import shutil

from cluster import ATTACH, MESH, OneWriterTest


class LostFileTests(OneWriterTest):
    def test_a_replaced_file_of_the_writer_does_not_overwrite_its_follower(self):
        self.begin()
        self.stop("a")
        for suffix in ("", "-wal", "-shm"):
            shutil.move(self.path("a") + suffix, self.path("old") + suffix)
        self.execute("a", "CREATE TABLE notes (text)")
        self.attach("a", "--writer")
        self.await_log("a", "was moved, copied or replaced")
        self.command("b", "--take-over", "--force")
        self.await_rows("SELECT text FROM notes", [("first",)])

    def test_a_writer_that_has_lost_its_volume_follows_and_can_be_forced(self):
        self.begin()
        self.stop("a")
        for path in self.folder.glob("a.db*"):
            path.unlink()
        self.attach("a", "--writer", "--", "sleep", "infinity")
        self.await_log("a", "has the contents of the newest follower")
        self.assertEqual((self.status("a")["role"], self.notes("a")), ("follower", ["first"]))
        self.assert_read_only("a")
        self.command("a", "--take-over", "--force")
        self.execute("a", "INSERT INTO notes VALUES ('later')")
        self.await_notes("first", "later")
        self.assertEqual([self.kept_notes(name) for name in self.names], [[], []])

    def test_a_moved_folder_continues_as_the_writer(self):
        self.begin()
        for name in ("a", "node-a"):
            self.stop(name, kills=False)
        self.execute("a", "INSERT INTO notes VALUES ('unsent')")
        # As between two disks, every file gets another inode.
        shutil.copytree(self.folder / "a", self.folder / "moved/a", ignore=shutil.ignore_patterns("control"))
        shutil.rmtree(self.folder / "a")
        for path in list(self.folder.glob("a.db*")):
            shutil.copy(path, self.folder / "moved")
            path.unlink()
        self.start("node-a", [MESH, "node", "run", "moved/a"])
        self.start("a", [*ATTACH, "moved/a", "moved/a.db"])
        self.await_notes("first", "unsent", names="b")
        self.await_log("a", "this is the writer now")
        self.assertIn("the writer of app", self.mesh("attach", "moved/a", "moved/a.db", "--status"))
        self.execute("moved/a", "INSERT INTO notes VALUES ('later')")
        self.await_notes("first", "unsent", "later", names="b")
        self.assertEqual(list(self.folder.glob("**/*-mesh-kept-*")), [])


class LostWriterTests(OneWriterTest):
    names = "abc"

    def test_a_stale_follower_fetches_before_it_takes_over_by_force(self):
        self.begin()
        self.stop("c")
        self.execute("a", "INSERT INTO notes VALUES ('second')")
        self.await_notes("first", "second", names="b")
        for name in ("a", "b"):
            self.stop(name)
        # While b is down, c cannot catch up before the command.
        self.attach("c")
        self.await_attached("c")
        self.assertEqual(self.notes("c"), ["first"])
        self.start("command", [*ATTACH, "c", "c.db", "--take-over", "--force"])
        self.attach("b")
        self.eventually(self.processes["command"].poll, 0)
        self.assertEqual(self.notes("c"), ["first", "second"])
        self.execute("c", "INSERT INTO notes VALUES ('later')")
        self.await_notes("first", "second", "later", names="bc")
        self.assertEqual([self.kept_notes(name) for name in "bc"], [[], []])
