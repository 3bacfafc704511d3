"""Runs mesh in a temporary folder."""

import math
import os
import pathlib
import re
import subprocess
import tempfile
import textwrap
import unittest

MESH = os.path.join(os.environ["MESH_BUILD"], "mesh")
HERE = pathlib.Path(__file__).resolve().parent
IS_LONG = "MESH_LONG" in os.environ


def sample(count, first=0):
    """Returns `count` seeds with --long, and otherwise the first third of them."""
    return range(first, first + (count if IS_LONG else math.ceil(count / 3)))


def without_files(text):
    return re.sub(r"(?m)^mesh: discarded the changes .*\n", "", text)


class MeshTest(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def write(self, name, text):
        (self.folder / name).write_text(textwrap.dedent(text).lstrip("\n"))

    def mesh(self, *arguments, status=0, stdin="", with_files=False):
        """Returns the output and the error output together; a status of None accepts any.

        The line in which `mesh run` names what it has discarded is left out, unless `with_files`.
        """
        result = subprocess.run(
            [MESH, *map(str, arguments)],
            cwd=self.folder,
            input=stdin,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            check=False,
        )
        if status is not None:
            self.assertEqual(result.returncode, status, result.stdout[-4000:])
        return result.stdout if with_files else without_files(result.stdout)

    def scenario(self, body, program="", nodes=1, duration="5s"):
        """Writes test.mesh, whose nodes run a Python program; the body continues the section cluster."""
        self.write("node.py", program)
        head = f'scenario "Test"\nformat 2\nduration {duration}\ncluster\n  nodes {nodes}\n'
        self.write("test.mesh", head + '  run process "python3 $MESH_FILES/node.py"\n' + textwrap.dedent(body))

    def output(self, seed=1, status=0):
        """Returns the time, the host and the text of each line that the programs of test.mesh print."""
        text = self.mesh("replay", "test.mesh", "--seed", seed, "--output", status=status)
        return [(float(time), host, line) for time, host, line in re.findall(r"^([\d.]+)s (\w+) \| (.*)$", text, re.M)]

    def lines(self, host="n1", seed=1):
        return [line for _, name, line in self.output(seed) if name == host]
