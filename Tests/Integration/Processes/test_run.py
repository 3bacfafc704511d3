"""Tests `mesh run`."""

import hashlib
import os
import pathlib
import re
import signal
import subprocess
import tempfile
import time

from programs import calls, languages
from support import HERE, IS_LONG, MESH, MeshTest


def processes_with(word):
    found = []
    for path in pathlib.Path("/proc").glob("[0-9]*/cmdline"):
        try:
            if word.encode() in path.read_bytes().split(b"\0"):
                found.append(path)
        except OSError:
            pass
    return found


def wait_until(condition):
    deadline = time.monotonic() + 60
    while not condition() and time.monotonic() < deadline:
        time.sleep(0.02)
    return condition()


class RunTests(MeshTest):
    def test_passes_on_input_output_and_status(self):
        script = "cat; sleep 86400; date -u +%F >&2; hostname; exit 7"
        self.assertEqual(self.mesh("run", "--", "sh", "-c", script, stdin="a\nb", status=7), "a\nb2020-09-14\nn1\n")
        self.assertIn("not found", self.mesh("run", "--", "./missing", "--help", status=127))
        self.mesh("run", "--", "sh", "-c", "kill -SEGV $$", status=139)

    def test_a_range_of_seeds_finds_a_race_that_the_seed_repeats(self):
        self.write("race.sh", "echo 0 > n; add() { read -r n < n; echo $((n + 1)) > n; }; add & add; wait; grep 2 n")
        fixed = ["--max-delay", "0s", "--cpus", "1"]
        found = self.mesh("run", "--seed", "1..100", *fixed, "--", "sh", "race.sh", status=1)
        for _ in range(3):
            self.mesh("run", "--seed", re.search(r"seed (\d+) fails", found)[1], "--", "sh", "race.sh", status=1)
        outputs = {self.mesh("run", "--seed", seed, "--", "sh", "-c", "sh race.sh; true") for seed in range(1, 20)}
        self.assertEqual(outputs, {"", "2\n"})
        self.assertEqual(self.mesh("run", "--seed", "1..5", "--", "grep", "x", stdin="x\n"), "all 5 seeds passed\n")

    def test_no_source_of_time_or_randomness_varies(self):
        script = """
            od -N8 /dev/urandom; date +%N; mktemp -u; touch new; stat -c '%i %d %x %y %z %w' new . /proc/self; rm new
            cat /proc/uptime /proc/loadavg /proc/stat /proc/meminfo /proc/self/stat /proc/self/status /proc/self/maps
            cat /proc/sys/kernel/random/uuid /proc/sys/kernel/random/boot_id; stat -f .; nproc; times
            python3 -c 'import os, resource, time; print(os.times(), resource.getrusage(0), time.process_time(), id(0))'
        """
        first = self.mesh("run", "--verify", "--", "sh", "-ec", script)
        self.assertNotIn("warning", first)
        self.assertEqual(first, self.mesh("run", "--", "sh", "-ec", script))
        self.assertNotEqual(first, self.mesh("run", "--seed", "2", "--", "sh", "-ec", script))

    def test_names_what_is_not_simulated_and_the_first_call_that_differs(self):
        self.assertIn("cat reads /proc/interrupts", self.mesh("run", "--", "cat", "/proc/interrupts"))
        program = "import ctypes; ctypes.CDLL(None).syscall(159, ctypes.create_string_buffer(300))"
        self.assertIn("calls adjtimex", self.mesh("run", "--", "python3", "-c", program))
        script = "head -c 60000 /proc/interrupts | cksum"
        text = self.mesh("run", "--verify", "--", "sh", "-c", script, status=4)
        self.assertRegex(text, r"first +head\[\d+\] write")

    def test_a_run_that_cannot_end_says_why(self):
        spin = self.mesh("run", "--spin-limit", "1s", "--", "sh", "-c", "while :; do :; done", status=1)
        self.assertIn("of sh is in an endless loop", spin)
        hang = self.mesh("run", "--", "python3", "-c", "import threading; threading.Event().wait()", status=1)
        self.assertIn("all threads wait forever", hang)
        self.assertIn("still running at 2s", self.mesh("run", "--until", "2s", "--", "sleep", "3", status=3))
        self.mesh("run", "--", "python3", "-c", "import time\nwhile time.monotonic() < 12: pass")

    def test_no_process_outlives_mesh(self):
        for number in (signal.SIGINT, signal.SIGKILL):
            word = f"marker-{os.getpid()}-{number}"
            script = f"setsid sh -c 'sleep 1000; :' {word} & sleep 1; echo started; while :; do :; done"
            command = [MESH, "run", "--spin-limit", "2s", "sh", "--", "-c", script]
            with subprocess.Popen(command, stdout=subprocess.PIPE) as mesh:
                mesh.stdout.readline()
                self.assertTrue(processes_with(word))
                mesh.send_signal(number)
            self.assertTrue(wait_until(lambda word=word: not processes_with(word)))

    def test_mesh_takes_its_fingerprint_from_the_linker_or_else_from_its_content(self):
        notes = subprocess.check_output(["readelf", "--notes", MESH], text=True)
        self.assertIn("build " + re.search(r"Build ID: (\w{8})", notes)[1], self.mesh("--version"))
        content = pathlib.Path(MESH).read_bytes().replace(b"\3\0\0\0GNU\0", b"\0\0\0\0GNU\0", 1)
        copy = self.folder / "mesh"
        copy.write_bytes(content)
        copy.chmod(0o700)
        version = subprocess.check_output([copy, "--version"], text=True)
        self.assertIn("build " + hashlib.sha256(content).hexdigest()[:8], version)

    def test_gdb_attaches_at_a_virtual_time(self):
        self.write("count.c", "#include <unistd.h>\nint count;\nint main(void) { for (;; count++) sleep(1); }\n")
        subprocess.run(["cc", "-g", "count.c", "-o", "count"], cwd=self.folder, check=True)
        self.scenario('  run process "exec $MESH_FILES/count"', duration="60s")
        for command in (["run", "./count"], ["replay", "test.mesh"]):
            options = {"stdin": subprocess.PIPE, "stdout": subprocess.DEVNULL, "stderr": subprocess.PIPE, "text": True}
            with subprocess.Popen(
                [MESH, *command, "--until", "41500ms", "--attach"], cwd=self.folder, **options
            ) as mesh:
                gdb = next(line for line in mesh.stderr if "gdb -p" in line).split("#")[0].split()
                shown = subprocess.run(
                    [*gdb, "-batch", "-ex", "print count"], capture_output=True, text=True, check=False
                )
                mesh.communicate("\n")
            self.assertIn("$1 = 41", shown.stdout, shown.stderr)


class ConformanceTests(MeshTest):
    def test_programs_get_the_same_results_as_on_a_real_host(self):
        for function in calls.PROGRAMS:
            name = function.__name__
            with self.subTest(name), tempfile.TemporaryDirectory() as real, tempfile.TemporaryDirectory() as simulated:
                command = ["python3", HERE / "programs/calls.py", name]
                expected = subprocess.check_output(command, cwd=real, text=True)
                self.assertEqual(subprocess.check_output([MESH, "run", *command], cwd=simulated, text=True), expected)
                self.scenario(f'  files "{HERE}/programs"\n  run process "python3 $MESH_FILES/calls.py {name}"')
                self.assertEqual(self.lines(), expected.splitlines())

    def test_programs_in_each_language_repeat_byte_for_byte(self):
        for name, (file, build, command, source) in languages.LANGUAGES.items():
            if name in ("Go", "Rust", "Java") and not IS_LONG:
                continue
            with self.subTest(name):
                self.write(file, source)
                subprocess.run(build.split(), cwd=self.folder, check=True)
                outputs = {self.mesh("run", "--", *command.split()) for _ in range(100 if IS_LONG else 3)}
                # Node.js gets this warning on a processor that cannot hide rdrand.
                printed = [re.sub("warning: node uses std::random_device.*\n", "", output) for output in outputs]
                self.assertEqual([len(output.splitlines()) for output in printed], [20])
                self.assertNotIn(self.mesh("run", "--seed", "2", "--", *command.split()), outputs)
