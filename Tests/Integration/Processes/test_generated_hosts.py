"""Generates what programs ask of a host. It must answer as Linux does and repeat itself, or Mesh must warn."""

import ipaddress
import itertools
import os
import pathlib
import random
import re
import subprocess
import tempfile
import time
from unittest import mock

from programs import probes
from support import HERE, IS_LONG, MESH, MeshTest, sample, without_files

KINDS = ["file", "pipe", "tcp", "unix"]
SCENARIO = 'scenario "Test"\nformat 2\nduration 5s\ncluster\n  nodes {nodes}\n  {lines}\n'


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
                self.assertEqual(text.rstrip(), self.natively(*words).stdout.rstrip())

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
        for seed in sample(6):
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
        for seed in sample(12):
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


class GeneratedMachineTests(MeshTest):
    def briefly(self, *words):
        """A call that blocks for real ends the run after a second; the timeout catches a run that does not end."""
        command = ["timeout", "60", MESH, "run", "--spin-limit", "1s", "--", *map(str, words)]
        result = subprocess.run(command, cwd=self.folder, capture_output=True, text=True, check=False)
        self.assertNotEqual(result.returncode, 124, words)
        return without_files(result.stderr) + result.stdout

    def assert_are_as_in_linux(self, name, count):
        for seed in range(count):
            command, texts = ["python3", HERE / "programs/machine.py", name, str(seed)], []
            for is_native in (True, False):
                self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
                os.mkfifo(self.folder / "fifo")
                text = subprocess.check_output(command, cwd=self.folder, text=True) if is_native else None
                texts.append(text or self.briefly(*command))
            with self.subTest(name, seed=seed):
                if "warning:" not in texts[1]:
                    self.assertEqual(texts[1], texts[0])

    def test_each_step_changes_the_right_dates_of_a_file(self):
        self.assert_are_as_in_linux("dates", 6)

    def test_full_and_empty_channels_block_in_virtual_time(self):
        self.assert_are_as_in_linux("transfers", 16)

    def test_waits_for_other_objects_end_as_in_linux(self):
        self.assert_are_as_in_linux("waits", 12)

    def test_each_way_finds_an_address_whose_network_has_the_other_hosts(self):
        for seed in sample(4):
            count = random.Random(seed).randint(2, 5)
            program = f"python3 {HERE}/programs/machine.py advertised_address {seed}$MESH_HOST"
            self.write("test.mesh", SCENARIO.format(nodes=count, lines=f'run process "{program} 2>&1; sleep 9"'))
            lines = {host: line for _, host, line in self.output()}
            with self.subTest(lines):
                found = [ipaddress.ip_interface(line) for line in lines.values()]
                self.assertEqual(len({own.ip for own in found if not own.is_loopback}), count)
                self.assertTrue(all(own.network.prefixlen for own in found))
                self.assertTrue(all(other.ip in own.network for own in found for other in found))

    def test_no_file_is_from_the_future_of_a_scenario_or_of_a_range(self):
        self.enterContext(mock.patch.dict(os.environ))
        del os.environ["MESH_DATE"]
        for seed in sample(4):
            choose = random.Random(seed)
            age = choose.choice([0, 86_400, 365 * 86_400]) * choose.random()
            self.write("source", "")
            os.utime(self.folder / "source", (time.time() - age,) * 2)
            script = "touch /tmp/built; test /tmp/built -nt ${MESH_FILES:-.}/source && echo newer"
            self.write("test.mesh", SCENARIO.format(nodes=1, lines=f'run process "{script}; sleep 9"'))
            with self.subTest(age=age):
                self.assertEqual(self.lines(), ["newer"])
                self.mesh("run", "--seed", f"{4 * seed + 1}..{4 * seed + 4}", "--", "sh", "-c", script)

    def test_what_monitoring_tools_read_repeats_without_a_warning(self):
        """Programs that report statistics choose the files, and a generator their options."""
        tools = {
            "vmstat": "-a -s -d -D -w", "free": "-b -w -l", "uptime": "-p -s", "ps": "aux -eLf axms", "df": "-k -i",
            "top -bn1": "-H -1", "nstat": "-as -azs", "ss": "-s -antu", "lscpu": "-e -p", "lsblk": "-t -D",
        }
        for tool, options in tools.items():
            command = f"{tool} {random.Random(tool).choice(options.split())}"
            with self.subTest(command):
                first, second = (self.mesh("run", "--", *command.split(), status=None) for _ in range(2))
                self.assertNotRegex(first, "warning: .* reads |not found")
                self.assertEqual(first, second)

    def test_a_host_has_the_priority_of_its_caller_and_counts_for_its_time(self):
        work = "import os, time; print(os.nice(0)); sum(range(30_000_000))"
        for seed in sample(3):
            choose = random.Random(seed)
            level, depth = choose.randint(1, 9), choose.randint(0, 2)
            words = ["timeout", "99"] * depth + ["python3", "-c", work]
            self.scenario("", work + "; time.sleep(9)")
            commands = [words, [MESH, "run", "--", *words], [MESH, "replay", "test.mesh", "--output"]]
            times = []
            for command in commands:
                before = os.times().children_user
                text = subprocess.check_output(["nice", f"-{level}", *command], cwd=self.folder, text=True)
                times.append(os.times().children_user - before)
                self.assertRegex(text, rf"(?m)^(.* \| )?{min(os.nice(0) + level, 19)}$")
            # Without its host, Mesh itself would take under a tenth of the work's time.
            self.assertGreater(min(times[1:]), times[0] / 3)
