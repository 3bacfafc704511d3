"""How an attachment without a role gets one, so that a name never has two writers."""

from cluster import OneWriterTest


class FoundingTests(OneWriterTest):
    names = "abc"

    def create(self, name):
        self.execute(name, f"CREATE TABLE notes (text); INSERT INTO notes VALUES ('{name}')")

    def test_the_same_command_on_all_machines_at_once_gives_one_writer(self):
        self.concurrently(self.create)
        for name in self.names:
            self.attach(name)
        for name in self.names:
            self.await_log(name, "is attached as")
        writers = [name for name in self.names if self.status(name)["role"] == "writer"]
        self.assertEqual(len(writers), 1, self.logs())
        self.await_notes(writers[0])
        for name in set(self.names) - set(writers):
            self.assert_read_only(name)
            self.assertEqual(self.kept_notes(name), [[name]])

    def test_a_name_whose_machines_are_all_down_is_not_founded_again(self):
        self.create("a")
        self.attach("a")
        self.await_log("a", "is attached as the writer")
        for name in ("a", "node-a"):
            self.stop(name)
        self.create("b")
        for name in "bc":
            self.attach(name)
        self.await_log("b", "is attached as a follower")
        self.await_log("c", "app exists, but no machine with a copy of it answers")
        self.assert_read_only("b")
        self.start_node("a")
        self.attach("a")
        for name in "bc":
            self.await_log(name, "has the writer's contents")
        self.await_notes("a")
        self.assertEqual(self.kept_notes("b"), [["b"]])
