"""Tests the states that a power failure leaves under both file systems. MESH_DISK_RUNS sets the number of histories."""

import ast
import os

from disk_model import History
from support import HERE, MeshTest

OLD = "1111"
REWRITE = "truncate(0, 0); write(0, 0, 4, 2)"
REPLACE = "create('d/b', 2); write(2, 0, 4, 2); rename('d/b', 'd/a')"


class StateTests(MeshTest):
    def states(self, system, steps, torn="on", seconds=1):
        """Runs each line of steps, cuts the power after some seconds, and returns the files that were left."""
        self.write("steps.txt", "".join(f"{line}\n" for line in steps))
        self.write("disk_steps.py", (HERE / "programs/disk_steps.py").read_text())
        lines = [
            f'scenario "Test"\nformat 2\nduration {60 * len(steps) + 1}s',
            'cluster\n  nodes 1\n  setup "mkdir d e"\n  run process "exec python3 -S $MESH_FILES/disk_steps.py"',
            f"disk\n  file-system {system}  torn-writes {torn}  sector 2KiB\ntimeline",
            *(f"  at {60 * n + seconds}s crash n1 losing unsynced for {60 - seconds}s" for n in range(len(steps))),
        ]
        self.write("test.mesh", "\n".join(lines))
        states = [ast.literal_eval(line) for line in self.lines()[1:]]
        self.assertEqual(len(states), len(steps))
        return states

    def contents(self, *arguments, **options):
        """The cells of d/a in each state."""
        states = self.states(*arguments, **options)
        return ["".join(map(str, state["d/a"][1])) if "d/a" in state else None for state in states]

    def test_random_steps_leave_only_what_the_model_allows(self):
        histories = [History(seed) for seed in range(int(os.environ.get("MESH_DISK_RUNS", "60")))]
        for history, state in zip(histories, self.states("ext4", histories), strict=True):
            self.assertTrue(history.ext4_allows(state), f"{history}: {state}")
        strict = list(zip(histories, self.states("posix", histories), strict=True))
        for history, state in strict:
            self.assertTrue(history.posix_allows(state), f"{history}: {state}")
        self.assertFalse(all(history.ext4_allows(state) for history, state in strict))
        untouched = {"d/a": (0, [1] * 4), "e/a": (1, [1] * 4)}
        self.assertFalse(all(history.posix_allows(untouched) for history in histories))

    def test_without_torn_writes_exactly_what_is_guaranteed_survives(self):
        many_mappings = "others = [mmap.mmap(-1, 1) for _ in range(200)]"
        cases = {
            REWRITE: (OLD, OLD),
            f"{REWRITE}; sync(1)": (OLD, ""),
            f"{REWRITE}; close(0); sync(1)": (OLD, "2222"),
            "truncate(0, 0); write_synced(0, 0, 1, 2)": ("2", "2"),
            "write(0, 0, 1, 2); write_synced(0, 2, 1, 3)": ("1131", "1131"),
            f"store(0, 0, 2); store(0, 2, 3); {many_mappings}; mappings[0].flush(4096, 1)": ("1131", "1131"),
            "store(0, 0, 2); write(0, 1, 1, 3); sync(0); store(0, 0, 4); truncate(0, 1)": ("2311", "2311"),
            "store_after_mprotect(0, 2)": (OLD, OLD),
            "store_after_mprotect(0, 2); sync(0)": ("2111", "2111"),
            "unlink('d/a'); create('e/b', 2); sync_folder('e')": (OLD, None),
            "unlink('d/a'); os.sync(); create('d/a', 2); write(2, 0, 1, 2); sync(2)": (None, "2"),
            f"{REPLACE}; sync_folder('d')": ("", "2222"),
            f"unlink('d/a'); {REPLACE}; sync_folder('d')": ("", ""),
            "write(0, 4, 1, 2); sync(1)": (OLD, OLD),
            "write(0, 4, 2, 2); truncate(0, 6); sync(1)": (OLD, "111100"),
            "truncate(0, 3); sync(0); write(0, 3, 1, 2); sync(1)": ("111", "1110"),
            "os.posix_fallocate(files[0], 0, 6 * CELL); write(0, 4, 1, 2); sync(1)": (OLD, "111100"),
            "[write(0, 0, 4, 2 + n % 7) for n in range(300)]; truncate(0, 3); sync(1)": (OLD, "117"),
        }
        for column, system in enumerate(["posix", "ext4"]):
            found = dict(zip(cases, self.contents(system, cases, "off"), strict=True))
            self.assertEqual(found, {steps: row[column] for steps, row in cases.items()})

    def test_permissions_need_a_sync(self):
        steps = ["os.fchmod(files[0], 0o607)"] + [f"os.chmod('d/a', 0o607); sync({number})" for number in (0, 1)]
        for system, expected in (("posix", [0, 7, 0]), ("ext4", [0, 7, 7])):
            self.assertEqual([state["d/a"][0] for state in self.states(system, steps, "off")], expected)

    def test_only_ext4_commits_and_writes_back_over_time(self):
        steps = [REWRITE, REPLACE, "store(0, 0, 2)"]
        for seconds, expected in ((4, [OLD] * 3), (6, ["", "2222", OLD]), (36, ["2222", "2222", "2111"])):
            self.assertEqual(self.contents("ext4", steps, "off", seconds), expected)
        self.assertEqual(self.contents("posix", steps, "off", 59), [OLD] * 3)

    def test_a_rewritten_file_may_be_empty_but_ext4_never_mixes_it(self):
        self.assertEqual(set(self.contents("ext4", [REWRITE] * 30)), {OLD, "", "22", "2222"})
        strict = set(self.contents("posix", [REWRITE] * 30))
        self.assertLess({OLD, "", "2222"}, strict)
        self.assertTrue(any({"1", "2"} <= set(cells) for cells in strict), strict)

    def test_the_disk_may_be_as_it_was_after_any_call(self):
        for system in ("posix", "ext4"):
            found = self.contents(system, ["write(0, 0, 1, 2); write(0, 0, 1, 3); write(0, 0, 1, 1)"] * 40)
            self.assertEqual(set(found), {OLD, "2111", "3111"})


class LossReportTests(MeshTest):
    def prepare(self, commands, timeline="at 1s crash n1 losing unsynced for 1s"):
        program = f"import os, time\nassert time.time() < 1600000001\nos.system({commands!r})"
        self.scenario(f'  setup "mkdir d; echo old > a"\ntimeline\n  {timeline}', program)

    def test_every_file_is_listed_with_the_sync_that_it_lacked(self):
        self.prepare("chmod 400 a; mkdir d/e; echo > d/e/f; echo > g; sync g; touch $(seq 50)")
        summary = self.mesh("fuzz", "test.mesh", "--seeds", "1+1", "--shrink-budget", 0, "--out", "out", status=1)
        self.assertLess(summary.count("is gone"), 7)
        report = next(self.folder.glob("out/*/report.txt")).read_text()
        for text in (report, self.mesh("replay", "test.mesh", status=1)):
            self.assertRegex(text, r"a has the permissions 6.. again: a sync of the file would")
            self.assertIn('d/e is gone: a sync of the directory "d" would', text)
            self.assertIn('d/e/f is gone: a sync of the file and of the directory "d/e" would', text)
            self.assertIn('g is gone: a sync of the directory "." would', text)

    def test_a_program_that_did_sync_is_not_told_to(self):
        for fault, reason in (("failed fsync", "had failed"), ("stall disk", "had not finished")):
            crash = 'at 1s crash n1 losing unsynced for 1s\n  at 2001ms run "false" on n1'
            self.prepare("echo new > a; sync a", f"at 0s {fault} on n1 for 1500ms\n  {crash}")
            self.assertIn(f"a sync of the file {reason}", self.mesh("replay", "test.mesh", status=1))
