"""Child processes whose output a test waits for."""

import os
import subprocess
import threading
import time

# Generous, because only a failing test waits so long.
TIMEOUT = 90


def program(name):
    return os.path.join(os.environ["MESH_BUILD"], name)


def until(condition, describe=lambda: "", timeout=TIMEOUT, pause=0.02):
    """Returns the first true result of a function."""
    deadline = time.monotonic() + timeout
    while not (result := condition()):
        if time.monotonic() > deadline:
            raise AssertionError(f"not true after {timeout} s: {describe()}")
        time.sleep(pause)
    return result


class Process:
    """A process that ends with its test; `lines` holds its output and its errors."""

    def __init__(self, test, *command, **options):
        self.process = subprocess.Popen(
            command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, **options
        )
        self.lines = []
        self.reader = threading.Thread(target=self.read, daemon=True)
        self.reader.start()
        test.addCleanup(self.kill)

    def read(self):
        with self.process.stdout:
            for line in self.process.stdout:
                self.lines.append(line.rstrip("\n"))

    def write(self, line):
        self.process.stdin.write(line + "\n")
        self.process.stdin.flush()

    def line(self, part):
        """Waits for a line that contains a text."""
        return until(lambda: next((line for line in self.lines if part in line), None), lambda: (part, self.lines))

    def kill(self):
        self.process.kill()
        self.process.wait()
        self.process.stdin.close()
        self.reader.join(5)
