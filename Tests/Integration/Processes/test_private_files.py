"""Tests that no front end changes a real file or reaches a socket of the machine, and what runs hand over."""

import os
import pathlib
import random
import re
import shutil
import socket
import subprocess
import tempfile
import time
from unittest import mock

from support import MESH, sample
from test_threads import ThreadTest

# "out" is a link to a folder outside the project, and $OTHER is that folder.
NAMES = ["a", "large", "d", "d/a", "d/e", "new", "link", "out/a", "out/d", "$OTHER/a", "$OTHER/new", "../beside"]
STEPS = [
    "echo new > {0}.tmp && mv -T {0}.tmp {0}",
    "echo more >> {0}",
    "echo less > {0}",
    "rm -r {0}",
    "mkdir {0}",
    "ln -sfT gone {0}",
    "ln -f {0} {1} && echo linked >> {1}",
    "chmod 700 {0}",
    "touch -d 2001-01-01 {0}",
    "mv {0} {1}",
]
SETUP = """
mkdir -p d/e $OTHER/d && echo old | tee a d/a d/e/a ../beside $OTHER/a $OTHER/d/a
head -c 100000 /dev/zero > large; ln -s $OTHER out; ln -s $OTHER/a link
"""
# Each program runs script.sh at its start, and fails if that does.
STEPPED = """
import json, os, sys
for line in sys.stdin:
    if json.loads(line)["input"] == "start":
        assert os.system("sh script.sh >&2") == 0
        print('{"declare":{"workloads":[]}}')
    print('{"done":true,"reusable":true}', flush=True)
"""
MAELSTROM = """
#!/usr/bin/python3
import json, os, sys
assert os.system("sh script.sh >&2") == 0
for message in map(json.loads, sys.stdin):
    body = message["body"]
    body.update(type=body["type"] + "_ok", in_reply_to=body.pop("msg_id"))
    print(json.dumps({"src": message["dest"], "dest": message["src"], "body": body}), flush=True)
"""
SCENARIO = 'scenario "Test"\nformat 2\nseeds 1..2\nduration 4s\ncluster\n  nodes 1\n'
CONNECTS = """
import socket, sys
for kind, path in zip((socket.SOCK_STREAM, socket.SOCK_DGRAM), sys.argv[1:]):
    client = socket.socket(socket.AF_UNIX, kind)
    try:
        client.connect(path) if kind == socket.SOCK_STREAM else client.sendto(b"x", path)
    except OSError:
        continue
    sys.exit("reached " + path)
"""


def tree(folder):
    return {
        path: (path.lstat().st_mode, path.lstat().st_mtime_ns, path.is_file() and path.read_bytes())
        for path in folder.rglob("*")
    }


class FrontEndTests(ThreadTest):
    def setUp(self):
        super().setUp()
        self.base, self.folder = self.folder, self.folder / "project"
        self.folder.mkdir()
        # A scenario covers /tmp, but merely reads the folder of the build.
        self.other = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(dir=os.environ["MESH_BUILD"])))
        self.write("stepped.py", STEPPED)
        self.write("echo.py", MAELSTROM)
        (self.folder / "echo.py").chmod(0o755)
        self.write("process.mesh", SCENARIO + f'  setup "cd {self.folder} && sh script.sh"\n  run process "sleep 9"\n')
        workload = "workload program mix echo 100% until 200ms\nexpect always program-workload\n"
        self.write("echo.mesh", SCENARIO + '  run program "python3 echo.py"\n' + workload)

    def run_everywhere(self, script, check):
        self.write("script.sh", script)
        results = self.enterContext(tempfile.TemporaryDirectory())
        test = ["test", "-w", "echo", "--bin", "./echo.py", "--node-count", 1, "--time-limit", 1, "--out", results]
        before = [tree(self.base), tree(self.other)]
        for words in (
            ["run", "--", "sh", "script.sh"],
            ["run", "--seed", "1..2", "--", "sh", "script.sh"],
            ["check", "--program", "python3 stepped.py"],
            ["replay", "process.mesh"],
            ["replay", "echo.mesh"],
            test,
        ):
            with self.subTest(words=words, script=script):
                self.mesh(*words)
                check(before)

    def test_generated_programs_leave_the_real_files_equal(self):
        subprocess.run(["sh", "-c", f"OTHER={self.other}" + SETUP], cwd=self.folder, check=True, capture_output=True)
        for seed in sample(6):
            rng = random.Random(seed)
            steps = [rng.choice(STEPS).format(*rng.sample(NAMES, 2)) for _ in range(30)]
            script = "\n".join([f"OTHER={self.other}", "echo mine > own && grep mine own || exit", *steps, "true\n"])
            self.run_everywhere(script, lambda before: self.assertEqual([tree(self.base), tree(self.other)], before))

    def test_no_socket_of_the_machine_answers(self):
        stream, datagram = (
            self.enterContext(socket.socket(socket.AF_UNIX, kind)) for kind in (socket.SOCK_STREAM, socket.SOCK_DGRAM)
        )
        paths = [str(self.other / "s"), str(self.other / "d")]
        stream.bind(paths[0])
        stream.listen()
        datagram.bind(paths[1])
        self.write("connect.py", CONNECTS)
        command = ["python3", "connect.py", *paths]
        self.assertEqual(subprocess.run(command, cwd=self.folder, capture_output=True, check=False).returncode, 1)
        self.run_everywhere(" ".join(command), lambda _: None)
        self.mesh("run", "--in-place", "--", *command)

    def test_a_stepped_program_finds_the_same_files_in_each_run_unless_it_runs_in_place(self):
        self.write("state", "old\n")
        self.write("script.sh", "grep -q old state && test ! -e new && echo used > state && mkdir new\n")
        self.write("test.mesh", SCENARIO + '  run program "python3 stepped.py"\n')
        self.assertNotIn("AssertionError", self.mesh("replay", "test.mesh", "--seed", "1..5", "--jobs", 1))
        with mock.patch.dict(os.environ, MESH_IN_PLACE="1"):
            self.assertIn("AssertionError", self.mesh("replay", "test.mesh", "--jobs", 1, status=5))
        self.assertEqual((self.folder / "state").read_text(), "used\n")

    def test_an_edit_during_a_campaign_is_no_pass(self):
        self.write("script.sh", "echo started\n")
        for name, edited in (("process.mesh", "script.sh"), ("echo.mesh", "echo.py")):
            command = [MESH, "replay", name, "--seed", "1..100", "--jobs", "1"]
            text = (self.folder / name).read_text().replace('setup "', 'run process "sleep 0.1; ')
            self.write(name, text.replace('  run process "sleep 9"\n', ""))
            pipes = {"stdout": subprocess.PIPE, "stderr": subprocess.STDOUT}
            with self.subTest(name), subprocess.Popen(command, cwd=self.folder, text=True, **pipes) as process:
                while process.poll() is None:
                    (self.folder / edited).touch()
                    time.sleep(0.1)
                self.assertIn(f"{edited} was changed after Mesh had started", process.communicate()[0])
                self.assertEqual(process.returncode, 3)

    def test_mesh_refuses_where_it_cannot_isolate(self):
        self.write("script.sh", "touch new\n")
        script = 'for kind in user mnt; do echo 0 > /proc/sys/user/max_${kind}_namespaces; done; exec "$@"'
        for words, advice in ((["check", "--program", "python3 stepped.py"], "MESH_IN_PLACE"), (["run", "true"], "")):
            command = ["unshare", "-r", "sh", "-c", script, "sh", MESH, *words]
            result = subprocess.run(command, cwd=self.folder, capture_output=True, text=True, check=False)
            self.assertNotEqual(result.returncode, 0)
            self.assertRegex(result.stdout + result.stderr, f"namespaces(?s:.*){advice}")
        self.assertFalse((self.folder / "new").exists())


class RunFileTests(ThreadTest):
    def test_each_seed_starts_from_the_same_files_and_chosen_ones_are_collected(self):
        self.write("log", "first\n")
        script = "mkdir new && od -An -N4 -tx4 /dev/urandom > new/result && echo more >> log"
        text = self.mesh("run", "--seed", "1..4", "--collect", "new", "--", "sh", "-c", script, with_files=True)
        self.assertIn("discarded the changes to log;", text)
        self.assertEqual(sorted(path.name for path in self.folder.iterdir()), ["log", "mesh-output"])
        self.assertEqual(len({path.read_text() for path in self.folder.glob("mesh-output/seed-?/new/result")}), 4)
        self.assertIn("no run has written", self.mesh("run", "--collect", "other", "--", "true"))

    def test_the_changes_of_a_failing_seed_are_saved(self):
        for name in ("state", "old"):
            self.write(name, "clean\n")
        text = self.mesh("run", "--", "sh", "-c", "echo used >> state; rm old; false", status=1)
        saved = re.search(r"has changed are in (\S+)", text)[1]
        self.addCleanup(shutil.rmtree, saved)
        self.assertEqual(pathlib.Path(f"{saved}{self.folder.resolve()}/state").read_text(), "clean\nused\n")
        self.assertEqual(pathlib.Path(saved, "removed.txt").read_text(), f"{self.folder.resolve()}/old\n")
        self.assertEqual((self.folder / "state").read_text(), "clean\n")

    def test_seeds_in_place_see_each_other(self):
        self.assertIn("seed 2 fails", self.mesh("run", "--seed", "1..3", "--in-place", "--", "mkdir", "x", status=1))

    def test_a_project_with_a_mount_in_it_is_private(self):
        (self.folder / "volume").mkdir()
        self.write("a", "old\n")
        change = "echo new | tee a b volume/a > /dev/null; cat a b volume/a"
        script = f"mount -t tmpfs none volume && echo old > volume/a && $0 run -- sh -c '{change}'; cat a volume/a; ls"
        output = subprocess.check_output(["unshare", "-rm", "sh", "-c", script, MESH], cwd=self.folder, text=True)
        self.assertEqual(output.split(), ["new"] * 3 + ["old"] * 2 + ["a", "volume"])

    def test_an_edit_stops_the_search(self):
        for action in (lambda path: path.write_text("edited\n"), pathlib.Path.unlink):
            self.write("source", "first\n")
            command = [MESH, "run", "--seed", "1..3", "--", "sh", "-c", "grep first source; cat > /dev/null"]
            pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "stderr": subprocess.STDOUT}
            with subprocess.Popen(command, cwd=self.folder, text=True, **pipes) as process:
                # More than a pipe holds, so the range has begun when this returns; the dates of files lag by a tick.
                process.stdin.write("x" * 200_000)
                process.stdin.flush()
                time.sleep(0.05)
                action(self.folder / "source")
                self.assertIn("source was changed during the search", process.communicate()[0])
            self.assertEqual(process.returncode, 3)

    def test_no_seed_is_blamed_for_a_new_file_or_link(self):
        for script, change in (("test ! -e lock", "touch lock"), ("grep first link", "ln -sf second link")):
            setup = "echo first > first; echo > second; ln -sf first link"
            subprocess.run(setup, shell=True, cwd=self.folder, check=True)
            command = [MESH, "run", "--seed", "1..1000000", "--", "sh", "-c", script]
            with subprocess.Popen(command, cwd=self.folder, text=True, stderr=subprocess.PIPE) as process:
                time.sleep(3)
                subprocess.run(change, shell=True, cwd=self.folder, check=True)
                self.assertIn(f"{change.split()[-1]} was changed during the search", process.communicate()[1])

    def test_a_failure_names_the_file_that_was_read_only(self):
        self.assertIn("/etc/mesh-test cannot be made private", self.mesh("run", "mkdir", "/etc/mesh-test", status=1))

    def test_a_folder_is_renamed_while_samples_are_taken(self):
        (self.folder / "old").mkdir()
        self.write("old/large", "x" * 5_000_000)
        program = "import os; os.rename('old', 'new'); assert len(open('new/large').read()) == 5_000_000"
        self.mesh("run", "--seed", "1..2", "--", "python3", "-c", program)
