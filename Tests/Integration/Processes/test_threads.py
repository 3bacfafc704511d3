"""Tests how `mesh run` and scenarios find races and explain deadlocks."""

import json
import os
import shlex
import subprocess
from unittest import mock
from xml.etree import ElementTree

from programs import races
from support import MESH, MeshTest


class ThreadTest(MeshTest):
    def build(self, source, *options):
        self.write("test.c", races.HEAD + source)
        subprocess.run(["cc", "-w", "-g", "-pthread", *options, "test.c", "-o", "test"], cwd=self.folder, check=True)

    def search(self, *words, status=1):
        """Returns the report of a range that fails, and the words of the command that it prints."""
        report = self.mesh("run", "--seed", "1..3000", *words, status=status)
        return report, shlex.split(report.splitlines()[-1].partition(": mesh ")[2])


class RaceTests(ThreadTest):
    def test_a_lost_update_is_found_shrunk_explained_and_repeated(self):
        self.build(races.LOST_UPDATE)
        report, again = self.search("--junit", "report.xml", "--", "./test")
        self.assertRegex(report, r"thread [23] of test is preempted for .*\n +in add at test.c:\d+")
        self.assertLessEqual(again.count("--preempt"), 2)
        for _ in range(5):
            self.mesh(*again, status=1)
        self.assertIn("--preempt", ElementTree.parse(self.folder / "report.xml").find(".//failure").text)
        self.mesh("run", "--seed", "1..50", "--max-delay", "0s", "--", "./test")

    def test_a_race_is_found_far_into_a_function(self):
        self.build(races.LATE_UPDATE)
        self.assertIn("in add at test.c", self.search("--", "./test")[0])

    def test_a_correct_program_passes_and_repeats_with_samples_and_preemptions(self):
        self.build(races.LOCKED_UPDATE)
        self.assertEqual(self.mesh("run", "--seed", "1..150", "--verify", "--", "./test"), "all 150 seeds passed\n")

    def test_a_thread_can_be_late_within_the_limit(self):
        self.build(races.SHORT_SLEEP)
        self.mesh(*self.search("--", "./test")[1], status=1)
        self.mesh("run", "--seed", "1..100", "--max-delay", "10ms", "--", "./test")

    def test_the_date_and_the_processors_vary_unless_they_are_fixed(self):
        script = ["--", "sh", "-c", "echo $(nproc) $(grep -c ^processor /proc/cpuinfo) $(date -u +%F) >> $0"]
        self.mesh("run", "--in-place", "--seed", "1..40", *script, "varied")
        self.mesh("run", "--in-place", "--seed", "1..10", "--cpus", "3", "--date", "2028-02-29", *script, "fixed")
        rows = [line.split() for line in (self.folder / "varied").read_text().splitlines()]
        self.assertEqual(len(rows), 40)
        self.assertTrue(all(row[0] == row[1] for row in rows))
        self.assertTrue(all(len(set(column)) > 2 for column in zip(*rows, strict=True)))
        self.assertEqual((self.folder / "fixed").read_text(), "3 3 2028-02-29\n" * 10)

    def test_bad_options_are_refused(self):
        for words in (["--date", "2027-02-30"], ["--cpus", "65"], ["--preempt", "for=1ms"], ["--keep-going"]):
            self.assertIn("mesh: ", self.mesh("run", *words, "--", "true", status=2))
        self.assertIn("no thread has reached", self.mesh("run", "--preempt", "program=x,for=1ms", "--", "true"))

    def test_a_command_that_does_not_start_is_no_failing_seed(self):
        report = self.mesh("run", "--seed", "1..3", "--", "./misspelt", status=127)
        self.assertIn("cannot be started", report)
        self.assertNotIn("seed 1", report)

    def test_missing_debug_registers_are_reported(self):
        self.build(races.WITHOUT_DEBUG_REGISTERS)
        (self.folder / "test").rename(self.folder / "without")
        self.build(races.LOCKED_UPDATE)
        command = ["./without", MESH, "run", "--seed", "1..20", "--", "./test"]
        result = subprocess.run(command, cwd=self.folder, capture_output=True, text=True, check=True)
        self.assertIn("for lack of debug registers", result.stderr)

    def test_a_scenario_preempts_threads_and_names_them(self):
        self.build(races.SERVER_WITH_RACE)
        node = '  run process "exec $MESH_FILES/test"\n'
        self.scenario(node, duration="2s")
        self.mesh("replay", "test.mesh")
        report = self.mesh("fuzz", "test.mesh", "--seeds", "1+100", "--until-failure", "--out", "out", status=1)
        self.assertRegex(report, r"thread [23] of test is preempted for \S+ in (work|bump) at test.c:\d+")
        shrunk = next(self.folder.glob("out/*/shrunk.mesh"))
        self.assertIn(shrunk.read_text().count('preempt "program=test'), (1, 2))
        self.assertNotIn("preempted threads", shrunk.read_text())
        self.mesh("replay", shrunk, status=1)
        self.scenario(node + 'timeline\n  at 0s preempt "for=1ms" on n1', duration="2s")
        self.assertIn("not a point of preemption", self.mesh("replay", "test.mesh", status=2))


class WaitTests(ThreadTest):
    def test_a_deadlock_names_the_locks_and_the_stacks(self):
        self.build(races.LOCK_ORDER)
        report, again = self.search("--", "./test")
        for text in (report, self.mesh(*again, status=1)):
            self.assertIn("thread 2 of test waits for a mutex that thread 3 holds", text)
            self.assertIn("thread 1 of test waits for the end of thread 2", text)
            self.assertRegex(text, r"in move at test.c:\d+\n +in back at test.c:\d+")

    def test_a_deadlock_ends_the_run_beside_a_timer(self):
        self.build(races.DEADLOCK_BESIDE_TIMER)
        self.assertIn("some threads wait for each other forever", self.mesh("run", "--", "./test", status=1))

    def test_a_stack_of_swift_has_its_names_and_lines(self):
        self.write("stuck.swift", "import Glibc\nfunc rest(for _: Int) { pause() }\nrest(for: 1)\n")
        subprocess.run(["swiftc", "-g", "stuck.swift"], cwd=self.folder, check=True)
        self.assertIn("in rest(for:) at stuck.swift:2", self.mesh("run", "--", "./stuck", status=1))

    def test_python_prints_its_own_stacks(self):
        self.write("stuck.py", "import threading\ndef stuck():\n    threading.Event().wait()\nstuck()\n")
        self.assertIn("in stuck at stuck.py:3", self.mesh("run", "--", "python3", "stuck.py", status=1))


class VerdictTests(ThreadTest):
    def test_a_cached_result_is_no_pass(self):
        gradle = ["echo", "> Task :test UP-TO-DATE"]
        self.assertIn("earlier result", self.mesh("run", "--seed", "1..3", "--", *gradle, status=3))
        self.write("make", "#!/bin/sh\necho \"make: 'test' is up to date.\"\n")
        (self.folder / "make").chmod(0o755)
        with mock.patch.dict(os.environ, PATH=f"{self.folder}:{os.environ['PATH']}"):
            self.mesh("run", "--seed", "1..2", "--", "make", "test", status=3)
            self.mesh("run", "--seed", "1..2", "--", "sh", "-c", "make && true")
        self.write("env", "GOFLAGS=-mod=mod\n")
        with mock.patch.dict(os.environ, GOENV=str(self.folder / "env"), GOFLAGS=""):
            self.assertEqual(self.mesh("run", "--", "printenv", "GOFLAGS"), "-count=1 -mod=mod\n")

    def test_assertions_of_antithesis_count(self):
        def script(kind, holds):
            line = json.dumps({"antithesis_assert": {"message": "claim", "assert_type": kind, "condition": holds}})
            write = f"file=$ANTITHESIS_SDK_LOCAL_OUTPUT; [ -d ${{file%/*}} ] && echo '{line}' >> $file"
            return ["--", "sh", "-c", write]

        self.enterContext(mock.patch.dict(os.environ, ANTITHESIS_SDK_LOCAL_OUTPUT="mine.jsonl"))
        self.mesh("run", *script("always", True))
        self.assertIn('"claim" fails', self.mesh("run", *script("always", False), status=1))
        self.mesh("run", "--seed", "1..3", *script("sometimes", True))
        self.assertIn("no seed satisfies", self.mesh("run", "--seed", "1..3", *script("sometimes", False), status=1))
