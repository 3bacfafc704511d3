"""Two nodes with an attached database each, in the current folder."""

import os
import pathlib
import sqlite3
import subprocess

MESH = os.environ["MESH_BUILD"] + "/mesh"


class Violation(Exception):
    """The message begins with the name of the property that was violated."""


def mesh(*words: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run([MESH, *words], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)


class Machine:
    def __init__(self, node: str, folder: str, group: str) -> None:
        self.node, self.folder, self.group = node, pathlib.Path(folder), group
        self.folder.mkdir()
        self.path = str(self.folder / "app.db")
        self.database = sqlite3.connect(self.path, timeout=30, isolation_level=None)
        self.database.execute("PRAGMA journal_mode = WAL")
        self.attachment: subprocess.Popen[bytes] | None = None
        self.counter = pathlib.Path(f"{folder}.steps")
        self.counter.write_bytes(bytes(8))

    @property
    def steps(self) -> int:
        return int.from_bytes(self.counter.read_bytes(), "little")

    @property
    def side_files(self) -> list[pathlib.Path]:
        """The files of Mesh next to the database, without those that SQLite keeps for an open file."""
        return sorted(path for path in self.folder.glob("app.db?*") if path.name[-4:] not in ("-wal", "-shm"))

    def command(self, *options: str) -> subprocess.CompletedProcess[str]:
        return mesh("attach", self.node, self.path, *options)

    def start(self, options: list[str]) -> None:
        counting = {"LD_PRELOAD": os.environ["STEP_LIBRARY"], "STEP_COUNTER": str(self.counter)}
        command = [MESH, "attach", self.node, self.path, "--name", self.group, *options]
        self.attachment = self.attachment or subprocess.Popen(command, env=os.environ | counting)

    def stop(self, signal: int) -> None:
        if self.attachment:
            self.attachment.send_signal(signal)
            self.attachment.wait()
        self.attachment = None

    def execute(self, statement: str) -> None:
        """Runs a statement that plain SQLite has accepted."""
        print(f"{self.folder}: {statement}")
        try:
            self.database.execute(statement)
        except sqlite3.Error as error:
            raise Violation(f"refused: {error}, in {statement}") from error
