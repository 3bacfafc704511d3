"""The application that an attachment runs after `--`."""

import pathlib
import sys

from cluster import OneWriterTest

SERVER = pathlib.Path(__file__).parent / "applications/server.py"


def is_running(process):
    try:
        return pathlib.Path(f"/proc/{process}/stat").read_text().rsplit(")", 1)[1].split()[0] != "Z"
    except (FileNotFoundError, ProcessLookupError):
        return False


class CommandTests(OneWriterTest):
    def setUp(self):
        super().setUp()
        self.execute("a", "CREATE TABLE notes (text)")

    def serve(self, name):
        self.attach(name, "--", sys.executable, SERVER, f"{name}.db", f"{name}.events")

    def events(self, name):
        path = self.folder / f"{name}.events"
        return path.read_text().splitlines() if path.exists() else []

    def await_events(self, name, *expected):
        self.eventually(lambda: self.events(name), list(expected))

    def test_it_starts_after_the_first_copy_and_again_in_each_role(self):
        self.execute("a", "INSERT INTO notes VALUES ('first')")
        self.serve("b")
        self.await_log("b", "no database is named app yet")
        self.assertEqual(self.events("b"), [])
        self.serve("a")
        self.await_events("a", "writer with 2")
        self.eventually(lambda: len(self.events("b")), 1)
        # The first copy may precede the start of the writer's application.
        self.assertIn(first := self.events("b")[0], ["follower with 1", "follower with 2"])
        self.command("b", "--take-over")
        self.await_events("b", first, "ended", "writer with 3")
        self.eventually(lambda: [event.split()[0] for event in self.events("a")], ["writer", "ended", "follower"])
        self.await_notes("first", "started", "started")
        self.processes["b"].terminate()
        self.eventually(self.processes["b"].poll, 0)
        self.assertEqual(self.events("b")[3:], ["ended"])

    def test_the_attachment_ends_with_its_status(self):
        for script, status in {"exit 7": 7, "kill -KILL $$": 137, '[ "$MESH_ROLE" = writer ]': 0}.items():
            self.command("a", "--", "sh", "-c", script, status=status)
        self.assertIn("no such program", self.command("a", "--", "./missing", status=2))

    def test_it_dies_with_the_attachment_and_so_do_its_children(self):
        self.attach("a", "--", "sh", "-c", "trap '' TERM; sleep 300 & printf '%s\\n' $$ $! >a.events; wait")
        self.eventually(lambda: [is_running(process) for process in self.events("a")], [True, True])
        self.stop("a")
        self.eventually(lambda: [is_running(process) for process in self.events("a")], [False, False])

    def test_it_is_started_again_while_it_fails_on_a_follower(self):
        self.attach("a")
        self.command("b", "--", "sh", "-c", 'echo "$MESH_ROLE" >>b.events; [ "$(wc -l <b.events)" = 3 ]')
        self.assertEqual(self.events("b"), ["follower"] * 3)
