"""Generates what programs ask of a host. It must answer as Linux does and repeat itself, or Mesh must warn."""

import itertools
import pathlib
import random
import re
import subprocess
import tempfile

from programs import probes
from support import IS_LONG, MESH, MeshTest

KINDS = ["file", "pipe", "tcp", "unix"]


class GeneratedHostTests(MeshTest):
    def build(self, source, *options, name="test.c"):
        self.write(name, probes.HEAD + source)
        command = ["cc" if name == "test.c" else "c++", "-w", "-pthread", *options, name, "-o", "test"]
        subprocess.run(command, cwd=self.folder, check=True)

    def natively(self, *words):
        return subprocess.run(["./test", *map(str, words)], cwd=self.folder, capture_output=True, text=True, check=True)

    def assert_is_as_in_linux(self, *words):
        with self.subTest(words):
            text = self.mesh("run", "--", "./test", *words)
            if "warning:" not in text:
                self.assertEqual(text, self.natively(*words).stdout)

    def assert_repeats(self, *words):
        with self.subTest(words):
            first = self.mesh("run", "--spin-limit", "9s", "--", "./test", *words, status=None)
            if "warning:" not in first:
                self.assertEqual(self.mesh("run", "--spin-limit", "9s", "--", "./test", *words), first)

    def test_each_call_copies_between_all_kinds_of_file(self):
        self.build(probes.COPIES)
        calls = ["splice", "tee", "vmsplice", "sendfile", "copy_file_range"]
        for call, source, target, count in itertools.product(calls, KINDS, KINDS, [4, 99]):
            self.assert_is_as_in_linux(call, source, target, count)

    def test_each_change_advances_the_date_of_its_file(self):
        self.build(probes.CHANGES)
        for way in range(8):
            self.assert_is_as_in_linux(way)

    def test_no_setting_lets_real_time_in(self):
        self.build(probes.SETTINGS, "-O1")
        for option in range(1, 80):
            self.assert_repeats("option", option)
        for command in [*range(42), *range(1024, 1040)]:
            self.assert_repeats("control", command)
        limits = random.Random(1).sample(range(16), 16)
        for part in (limits[:8], limits[8:]):
            self.assert_repeats("limit", *part)

    def test_programs_of_any_build_succeed_and_repeat(self):
        for seed in range(48 if IS_LONG else len(probes.OPTIONS)):
            fragments = random.Random(seed).sample(probes.FRAGMENTS, 3)
            options = probes.OPTIONS[seed % len(probes.OPTIONS)]
            body = "".join(f"{{ {fragment} }}\n" for fragment in fragments)
            self.build(f"#include <random>\nint main() {{\n{body}}}\n", *options, name="test.cpp")
            with self.subTest(options=options, body=body):
                self.natively()
                self.assert_repeats()

    def test_the_files_of_the_machine_are_visible_whatever_is_mounted(self):
        for seed in range(6):
            choose = random.Random(seed)
            top = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(dir="/tmp")))
            folders = ["/".join(choose.choices("ab", k=choose.randint(1, 3))) for _ in range(4)]
            steps = [f"cd {top}"]
            for folder in sorted(set(folders)):
                mount = choose.choice([":", f"mount -t tmpfs none {folder}", f"mount --bind {folder} {folder}"])
                steps += [f"mkdir -p {folder}", mount, f"echo {folder} > {folder}/file", f"ln -s file {folder}/link"]
            listing = f"find {top} ! -type d | sort | xargs cat"
            self.scenario(f'  run process "{listing}; sleep 9"\ntimeline\n  at 1s crash n1 losing unsynced for 1s')
            script = "; ".join([*steps, listing, f"cd {self.folder}", '"$0" replay test.mesh --output'])
            text = subprocess.check_output(["unshare", "-Urm", "sh", "-ec", script, MESH], text=True)
            with self.subTest(script):
                self.assertEqual(re.findall(r"n1 \| (.*)", text), 2 * re.findall(r"^[ab/]+$", text, re.M))

    def test_a_run_without_faults_holds_only_if_each_node_becomes_ready(self):
        steps = {"at once": "", "late": "time.sleep(2)", "never": "time.sleep(99)"}
        for seed in range(12):
            choose = random.Random(seed)
            kinds = choose.choices(list(steps), k=choose.randint(1, 4))
            line = choose.choice(['ready prints "up"', 'ready "test -e /tmp/up"'])
            program = "import os, time\n"
            for number, kind in enumerate(kinds, 1):
                program += f"if os.environ['MESH_HOST'] == 'n{number}': {steps[kind] or 'pass'}\n"
            program += "open('/tmp/up', 'w').close()\nprint('up', flush=True)\ntime.sleep(99)\n"
            self.scenario(f"  {line}", program, nodes=len(kinds))
            with self.subTest(kinds=kinds, line=line):
                self.mesh("replay", "test.mesh", status=3 if "never" in kinds else 0)
