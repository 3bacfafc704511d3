"""Tests the disks of hosts, with programs that look at what a fault has left."""

import textwrap

from support import MeshTest

# The first start runs FIRST, and the second prints the files.
PROGRAM = """
import mmap, os, threading, time
def write(name, data, flags=0, at=0):
    file = os.open(name, os.O_RDWR | os.O_CREAT | flags)
    os.pwrite(file, data, at)
    return file
def sync(name):
    os.fsync(os.open(name, os.O_RDONLY))
def attempt(call, *arguments):
    try:
        call(*arguments)
        print("ok")
    except OSError as error:
        print(os.strerror(error.errno))
if time.time() < 1600000001:
FIRST
else:
    paths = sorted(os.path.join(folder, name)[2:] for folder, _, names in os.walk(".") for name in names)
    print({path: open(path).read() for path in paths})
"""


class DiskTest(MeshTest):
    def prepare(self, first, timeline="at 1s crash n1 losing unsynced for 1s", disk="fsync 10ms"):
        program = PROGRAM.replace("FIRST", textwrap.indent(textwrap.dedent(first), "    "))
        self.scenario(f'  setup "printf old > a"\ndisk\n  {disk}\ntimeline\n  {timeline}', program)

    def files(self, seed=1):
        return eval(self.lines(seed=seed)[-1])


class PowerFailureTests(DiskTest):
    def test_only_what_was_synced_survives(self):
        cases = {
            'write("a", b"newer")': {"a": "old"},
            'os.fsync(write("a", b"newer"))': {"a": "newer"},
            'write("a", b"newer", os.O_DSYNC)': {"a": "newer"},
            'write("a", b"", os.O_TRUNC)': {"a": "old"},
            'os.truncate("a", 1); sync("a"); write("a", b"xyz")': {"a": "o"},
            'os.fsync(write("b", b"new"))': {"a": "old"},
            'write("b", b"new"); sync(".")': {"a": "old", "b": ""},
            'os.fsync(write("b", b"new")); os.rename("b", "a")': {"a": "old"},
            'write("b", b"new"); os.rename("b", "a"); sync(".")': {"a": ""},
            'os.fsync(write("b", b"new")); os.rename("b", "a"); sync(".")': {"a": "new"},
            'write("a", b"new"); os.unlink("a")': {"a": "old"},
            'os.link("a", "b"); os.unlink("a")': {"a": "old"},
            'os.mkdir("d"); os.rename("a", "d/a"); os.rename("d", "e")': {"a": "old"},
            'os.mkdir("d"); write("d/b", b"new"); os.unlink("a"); os.sync()': {"d/b": "new"},
            'mmap.mmap(write("a", b""), 3)[:] = b"new"': {"a": "old"},
            'map = mmap.mmap(write("a", b""), 3); map[:] = b"new"; map.flush(); map[:] = b"bad"': {"a": "new"},
            'write("a", b"1"); threading.Timer(0.005, write, ["a", b"22"]).start(); sync("a")': {"a": "1ld"},
        }
        for first, expected in cases.items():
            with self.subTest(first):
                self.prepare(first)
                self.assertEqual(self.files(), expected)

    def test_a_kill_loses_nothing_until_the_power_fails(self):
        self.prepare('write("b", b"new")', "at 1s crash n1 for 1s\n  at 3s crash n1 losing unsynced for 1s")
        self.assertEqual(self.lines(), ["{'a': 'old', 'b': 'new'}", "{'a': 'old'}"])

    def test_writes_tear_at_sectors_and_names_survive_in_order(self):
        first = 'os.fsync(write("a", b"o" * 2048)); write("a", b"n" * 2048); write("b", b""); write("c", b"")'
        self.prepare(first, disk="torn-writes on")
        outcomes = [self.files(seed) for seed in range(1, 25)]
        self.assertEqual({"".join(files) for files in outcomes}, {"a", "ab", "abc"})
        patterns = {files["a"].replace("o" * 512, "O").replace("n" * 512, "N") for files in outcomes}
        self.assertEqual({len(pattern) for pattern in patterns}, {4})
        self.assertTrue({"OOOO", "NNNN"} < patterns and any("ON" in pattern for pattern in patterns), patterns)

    def test_a_crash_at_a_sync_is_exact(self):
        first = 'os.fsync(write("a", b"one")); os.fsync(write("a", b"two")); print("acknowledged")'
        for side, expected in (("before", "one"), ("after", "two")):
            self.prepare(first, f"at 0s crash n1 {side} sync 2 losing unsynced for 2s")
            self.assertEqual(self.lines(), [str({"a": expected})])

    def test_files_outside_the_disk_stay_as_they_are(self):
        first = f'attempt(write, "/run/mesh/files/x", b"x"); attempt(write, "/tmp/{self.folder.name}-x", b"x")\n'
        self.prepare(first + f'os.symlink("{self.folder}", "link")')
        self.assertEqual(self.lines(), ["Read-only file system", "ok", "{'a': 'old'}"])
        self.assertEqual(sorted(path.name for path in self.folder.iterdir()), ["node.py", "test.mesh"])
        self.assertFalse(self.folder.with_name(self.folder.name + "-x").exists())


class FaultTests(DiskTest):
    def test_calls_fail(self):
        first = 'attempt(write, "a", b"new"); attempt(sync, "a"); attempt(sync, "a"); attempt(open("a").read)'
        cases = {
            "disk full on n1 for 500ms": (0, "No space left on device", "old"),
            "failed write on n1": (0, "Input/output error", "old"),
            "failed fsync on n1": (1, "Input/output error", "old"),
            "failed read on n1": (3, "Input/output error", "new"),
            "lying fsync on n1 for 500ms": (0, "ok", "old"),
        }
        for fault, (index, error, content) in cases.items():
            with self.subTest(fault):
                self.prepare(first, f"at 0s {fault}\n  at 1s crash n1 losing unsynced for 1s")
                expected = [error if position == index else "ok" for position in range(4)]
                self.assertEqual(self.lines(), [*expected, str({"a": content})])

    def test_what_a_failed_sync_has_dropped_is_read_until_it_leaves_the_page_cache(self):
        first = (
            'file = write("a", b"new"); attempt(os.fsync, file); print(open("a").read());'
            'os.posix_fadvise(file, 0, 0, os.POSIX_FADV_DONTNEED); print(open("a").read())'
        )
        self.prepare(first, "at 0s failed fsync on n1")
        self.assertEqual(self.lines(), ["Input/output error", "new", "old"])

    def test_a_disk_fills_up_and_stalls(self):
        first = (
            'os.close(write("b", bytes(1 << 20))); attempt(write, "c", b"x"); os.unlink("b"); attempt(write, "c", b"x")'
        )
        self.prepare(first, "at 1s pause n1", "capacity 64KiB")
        self.assertEqual(self.lines(), ["No space left on device", "ok"])
        self.prepare('os.fsync(write("a", b"x")); print("done")', "at 0s stall disk on n1 for 3s")
        self.assertAlmostEqual(self.output()[0][0], 3, delta=0.05)

    def test_a_disk_is_wiped_rolled_back_and_corrupted(self):
        first = 'write("b", b"1"); time.sleep(0.5); write("b", b"2"); os.sync()'
        cases = {
            "at 1s crash n1 wiped for 1s": {"a": "old"},
            "at 2s roll back disk on n1": {"a": "old"},
            "at 300ms save disk on n1\n  at 2s roll back disk on n1": {"a": "old", "b": "1"},
        }
        for timeline, expected in cases.items():
            self.prepare(first, timeline)
            self.assertEqual(self.files(), expected)
        self.prepare("pass", 'at 500ms bit-rot on n1\n  at 1s run "grep -c old a" on n1 status 1')
        self.mesh("replay", "test.mesh")

    def test_a_node_may_exit_after_a_fault_of_its_disk_and_is_restarted(self):
        self.prepare('os.fsync(write("a", b"new"))', "at 0s failed fsync on n1")
        self.assertEqual(self.files(), {"a": "new"})
