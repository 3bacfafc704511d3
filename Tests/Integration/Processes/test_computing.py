"""Tests that computing takes virtual time, which repeats."""

import os
import re
import shlex
import shutil
import subprocess
import tempfile
from unittest import mock

from programs import computations, races
from support import IS_LONG
from test_threads import ThreadTest


class ComputingTests(ThreadTest):
    def run_quietly(self, *words, status=0):
        """Leaves out the warning that Node.js gets on a processor that cannot hide rdrand."""
        return re.sub("warning: node uses std::random_device.*\n", "", self.mesh("run", *words, status=status))

    def test_a_timer_ends_a_computation_at_the_same_round_each_time(self):
        for name, (file, build, command, source) in computations.LANGUAGES.items():
            if name in ("Go", "Java") and not IS_LONG:
                continue
            with self.subTest(name):
                self.write(file, source)
                subprocess.run(build.split(), cwd=self.folder, check=True)
                outputs = {self.run_quietly("--", *command.split()) for _ in range(50 if IS_LONG else 2)}
                self.assertEqual(len(outputs), 1, outputs)
                self.assertGreater(int(outputs.pop().split()[0]), 100_000)

    def test_the_printed_command_repeats_without_the_cache(self):
        self.write("count.py", computations.PYTHON)
        cache = self.enterContext(tempfile.TemporaryDirectory())
        with mock.patch.dict(os.environ, XDG_CACHE_HOME=cache):
            first = self.mesh("run", "--", "sh", "-c", "python3 count.py; touch new; false", status=1)
            shutil.rmtree(cache + "/mesh")
            again = self.mesh(*shlex.split(first.splitlines()[-1].partition(": mesh ")[2]), "--verify", status=1)
        self.assertIn("--count python3:", first)
        self.assertEqual(again.split()[0], first.split()[0])
        self.assertIn("is not a counter", self.mesh("run", "--count", "test:401000:e8:1:0", "true", status=2))

    def test_a_counter_changes_no_result(self):
        for name, loop in computations.LOOPS.items():
            with self.subTest(name):
                self.build(computations.ASSEMBLY.replace("LOOP", loop.replace("%", "%%")), "-O1", "-mno-red-zone")
                expected = subprocess.check_output(["./test"], cwd=self.folder, text=True).split()[0]
                result, milliseconds = self.mesh("run", "--", "./test").split()
                self.assertEqual(result, expected)
                self.assertGreater(int(milliseconds), 50)

    def test_a_program_may_change_the_constants_of_its_own_code(self):
        self.build(computations.PATCHED_LOOP)
        self.assertEqual(self.mesh("run", "./test"), subprocess.check_output(["./test"], cwd=self.folder, text=True))

    def test_processes_with_one_memory_share_their_counters(self):
        self.build(computations.SHARED_MEMORY, "-O1")
        self.mesh("run", "./test")

    def test_a_handler_finds_a_fault_at_its_original_instruction(self):
        self.build(computations.FAULT_IN_LOOP, "-O1")
        self.mesh("run", "--", "./test")

    def test_a_worker_that_makes_calls_misses_its_deadline(self):
        self.build(computations.SLOW_BETWEEN_CALLS, "-O1")
        self.mesh("run", "--", "./test")

    def test_a_loop_that_cannot_be_counted_is_unknown(self):
        self.build(computations.SEALED_LOOP)
        self.assertIn("cannot be counted", self.mesh("run", "--", "./test", status=3))

    def test_an_endless_loop_fails_with_its_stack(self):
        self.build("static void spin(void) { for (;;); }\nint main(void) { spin(); }")
        text = self.mesh("run", "--spin-limit", "1s", "--", "./test", status=1)
        self.assertRegex(text, r"endless loop.*\n +in spin at test.c:\d+\n +in main")

    def test_a_spin_beyond_the_limit_is_released(self):
        self.build(races.SPIN % "while (!flag) __builtin_ia32_pause()", "-O2")
        self.assertEqual(self.mesh("run", "--spin-limit", "1s", "--", "./test"), "0\n")

    def test_a_range_passes_and_fails_with_computations(self):
        self.build(races.COMPUTATIONS, "-O1", "-DROUNDS=400000000")
        self.mesh("run", "--seed", "1..4", "--verify", "--", "./test", "tct")
        self.assertIn("broken, not flaky", self.mesh("run", "--seed", "1..2", "--", "./test", "t", "fails", status=1))

    def test_a_computation_repeats_in_a_scenario(self):
        self.build(computations.C, "-O0")
        slices = 'timeline\n  at 0s preempt "program=test,at=0x1000,hits=100,for=slices" on all\n'
        self.scenario('  run process "sleep 0.1; $MESH_FILES/test; sleep 9"\n' + slices, duration="1s")
        first, second = (self.output() for _ in range(2))
        self.assertGreater(int(first[0][2]), 100_000)
        self.assertEqual(first, second)
