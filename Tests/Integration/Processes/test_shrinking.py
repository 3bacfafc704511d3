"""Shrinks the failures of flawed systems; the result must fail with the flaw, and hold without it.

MESH_FIXED_STORES sets the number of rounds over all pairs of a front end and a flaw.
"""

import itertools
import json
import os
import random
import re
import shutil

from support import HERE, IS_LONG, MeshTest

ROUNDS = int(os.environ.get("MESH_FIXED_STORES", 3 if IS_LONG else 0))
SERVER = 'run process "exec python3 -S $MESH_FILES/fixable_store.py server FLAW"\n  setup "touch log"'
CLIENT = "exec python3 -S $MESH_FILES/broken_store.py"
FRONT_ENDS = {
    "stepped": ('run program "python3 -S fixable_store.py stepped FLAW"', "kv clients 20 keys 3 rate 10/s"),
    "client": (SERVER, f'process "{CLIENT} client" clients 1 from 500ms'),
    "adapter": (SERVER, f'register adapter "{CLIENT} adapter" clients 2 keys 3 rate 10/s from 500ms'),
}
TRIGGERS = {
    "forgets": ("crash n1 losing unsynced", "restart n1"),
    "panics": ("crash n1", "restart n1"),
    "guesses": ("cut n2 -> n1", "heal"),
}
NOISE = ["pause n1", "clock n1 skew +3s", "clock n1 skew -1s", "pause n1", "clock n1 drift +500ppm"]


def call(process, f, value, result=None, outcome="ok"):
    return [(process, "invoke", f, value), (process, outcome, f, value if result is None else result)]


def reads(*elements):
    return call(1, "txn", [["r", "K", None]], [["r", "K", list(elements)]])


# For each model, short histories by the words that report them. Each gets its own number for "K".
ANOMALIES = {
    "fifo-queue": {
        "more often": call(0, "enqueue", "K") + call(0, "dequeue", None, "K") * 2,
        "found the queue empty": call(0, "enqueue", "K") + call(0, "dequeue", None) + call(0, "dequeue", None, "K"),
    },
    "list-append": {
        "G1a": call(0, "txn", [["append", "K", 1]], outcome="fail") + reads(1),
        "G1b": [(0, "invoke", "txn", [["append", "K", 1], ["append", "K", 2]])]
        + reads(1)
        + [(0, "ok", "txn", [["append", "K", 1], ["append", "K", 2]])],
    },
}


class ShrinkingTests(MeshTest):
    def shrink(self, budget):
        self.mesh("shrink", "test.mesh", "--budget", budget, "-o", "small.mesh")
        return (self.folder / "small.mesh").read_text()

    def replay(self, text, status):
        self.write("other.mesh", text)
        return self.mesh("replay", "other.mesh", status=status)

    def shell(self, script, timeline):
        self.write("node.sh", script + "\nexec sleep 99\n")
        head = 'scenario "Test"\nformat 2\nduration 20s\ncluster nodes 1 run process ". $MESH_FILES/node.sh"\n'
        self.write("test.mesh", head + "timeline\n  " + "\n  ".join(timeline) + "\nexpect always process-safety\n")

    def check_pair(self, front_end, flaw, chance, budget):
        cluster, workload = FRONT_ENDS[front_end]
        fault, end = TRIGGERS[flaw]
        start = chance.randrange(2000, 4000)
        lines = chance.choice(
            [[f"at {start}ms {fault} for 2s"], [f"at {start}ms {fault}", f"at {start + 2000}ms {end}"]]
        )
        lines += [f"at {time}ms {chance.choice(NOISE)} for 50ms" for time in (1234, 6543)] + ["at 7s heal everything"]
        text = f'scenario "A store"\nformat 2\nseed {chance.randrange(1, 1000)}\nduration 12s\n'
        text += f"cluster\n  nodes 2\n  {cluster}\nworkload {workload}\ntimeline\n  " + "\n  ".join(lines)
        text += "\nexpect\n  always linearizable\n" + chance.choice(["", "  always cluster-recovers\n"])
        self.write("test.mesh", re.sub(r"seed (\d+)", r"seeds \1..2000", text.replace("FLAW", flaw)))
        small = self.shrink(budget)
        with self.subTest(small):
            self.assertNotRegex(small, "pause|clock")
            self.replay(small, status=5 if (front_end, flaw) == ("stepped", "panics") else 1)
            self.replay(small.replace(flaw, "fixed"), status=0)

    def test_a_shrunk_scenario_holds_on_the_fixed_system_wherever_the_search_stops(self):
        for name in ("broken_store.py", "fixable_store.py"):
            shutil.copy(HERE / "programs" / name, self.folder)
        pairs = [(end, flaw) for end in FRONT_ENDS for flaw in TRIGGERS if (end, flaw) != ("stepped", "guesses")]
        for number, pair in enumerate(pairs * ROUNDS or [("stepped", "forgets"), ("client", "panics")]):
            chance = random.Random(number)
            self.check_pair(*pair, chance, chance.choice([15, 30, 60]) if ROUNDS else 15)

    def test_one_fault_among_six_is_isolated_in_ten_runs_at_any_position(self):
        for position in range(6):
            with self.subTest(position):
                faults = [*NOISE[:position], "crash n1", *NOISE[position:]]
                lines = [f"at {number + 1}s {fault} for 200ms" for number, fault in enumerate(faults)]
                # The failure comes after all faults, so that none of them is easy to rule out.
                self.shell("[ -e lock ] && sleep 9 && exit 1; : > lock", [*lines, "at 7s heal everything"])
                small = self.shrink(10)
                self.assertEqual(re.findall(r"^  at \S+ +(\w+)", small, re.M), ["crash"])

    def test_the_anomaly_stays_the_same_if_a_smaller_run_has_another(self):
        for model, anomalies in ANOMALIES.items():
            for pair in itertools.permutations(anomalies, 2):
                with self.subTest(pair):
                    for key, name in enumerate(pair):
                        fields = ("process", "type", "f", "value")
                        events = [dict(zip(fields, event, strict=True)) for event in anomalies[name]]
                        lines = [json.dumps(event).replace('"K"', str(key)) for event in events]
                        self.write(f"{key}.sh", "".join(f"echo '{line}'; sleep 0.01\n" for line in lines))
                    # The second anomaly replaces the first if the node has never crashed.
                    script = "echo >> starts; sleep 3; sh $MESH_FILES/$(($(wc -l < starts) % 2)).sh"
                    self.shell(script, ["at 1s crash n1 for 1s"])
                    text = (self.folder / "test.mesh").read_text().replace("process-safety", "process-history")
                    self.write("test.mesh", text + f'workload process "true" model {model}\n')
                    self.assertIn(pair[0], self.mesh("replay", "test.mesh", status=1))
                    self.assertIn(pair[0], self.replay(self.shrink(12), status=1))

    def test_a_failed_audit_keeps_its_error_or_else_the_loss_of_all_faults_is_reported(self):
        source = (HERE / "programs/store.py").read_text()
        self.write(
            "test.mesh",
            'scenario "Test"\nformat 2\nduration 3s\n'
            'cluster nodes 1 run process "python3 -S $MESH_FILES/store.py set"\n'
            'workload set adapter "python3 -S $MESH_FILES/store.py adapter" from 200ms\n'
            "timeline at 1s crash n1 for 100ms\nexpect\nalways process-history\nalways cluster-recovers\n",
        )
        # The store refuses everything after two seconds, with or without a crash.
        source = source.replace('is_restart and bug == "refuses"', "time.time() > 1.6e9 + 2")
        for error, needs_fault in [('"restarted" if was_started else "tired"', True), ('"tired"', False)]:
            with self.subTest(error):
                self.write("store.py", source.replace('"fail", "error": bug}\n', f'"fail", "error": {error}}}\n'))
                text = self.mesh("shrink", "test.mesh", "--budget", 8, "-o", "small.mesh")
                self.assertEqual("crash n1" in (self.folder / "small.mesh").read_text(), needs_fault)
                self.assertEqual("no fault is left" not in text, needs_fault, text)

    def test_a_bundle_in_a_copy_of_a_project_says_whose_files_it_runs(self):
        self.shell("exit 1", ["at 1s pause n1 for 1s"])
        self.mesh("fuzz", "test.mesh", "--seeds", "1+1", "--shrink-budget", 0, "--out", "out", status=1)
        scenario = next(self.folder.glob("out/*/scenario.mesh")).relative_to(self.folder)
        self.assertNotIn("runs the files", self.mesh("replay", scenario, status=1))
        original = self.folder
        self.setUp()
        shutil.copytree(original, self.folder, dirs_exist_ok=True)
        self.assertIn(f"runs the files in {original.resolve()}", self.mesh("replay", scenario, status=1))

    def test_a_command_stays_if_the_failed_one_relies_on_it(self):
        self.shell("rm -f a", ['at 1s run "touch a" on n1', "at 2s crash n1 for 1s", 'at 5s run "cat a" on n1'])
        small = self.shrink(40)
        self.write("node.sh", "exec sleep 99")
        self.replay(small, status=0)

    def test_a_copy_of_a_project_tests_its_own_files_wherever_the_result_was_written(self):
        for number, (source, output, files) in enumerate(itertools.product([".", "tests"], [".", "a"], ["a", "a/b"])):
            with self.subTest(source=source, output=output, files=files):
                project, copy = self.folder / f"project{number}", self.folder / f"copy{number}"
                for folder in (source, files):
                    (project / folder).mkdir(parents=True, exist_ok=True)
                (project / files / "start").write_text("exit 1")
                (project / source / "test.mesh").write_text(
                    'scenario "Test"\nformat 2\ncluster nodes 1 run process ". $MESH_FILES/start"\n'
                    f'  files "{os.path.relpath(files, source)}"\nexpect always process-safety\n'
                )
                small = project / output / "small.mesh"
                self.mesh("shrink", project / source / "test.mesh", "--budget", 1, "-o", small)
                shutil.copytree(project, copy)
                (project / files / "start").write_text("exec sleep 99")
                self.mesh("replay", copy / output / "small.mesh", status=1)
                self.mesh("replay", small, status=0)

    def test_aimed_lines_still_aim_after_the_program_has_changed(self):
        script = "[ -e a.tmp ] && exit 1\nwhile sleep 2; do : > a.tmp; echo saving; sleep 0.01; mv a.tmp a; done"
        for line, kept in [
            ('at 3217ms crash n1 before rename of "*.tmp" for 1s', r'^  (at 0s +)?crash n1 before rename of "\*.tmp"'),
            ('when n1 prints "saving" crash n1 for 1s', 'when n1 prints "saving"'),
        ]:
            with self.subTest(line):
                self.shell(script, ["every 3s until 9s pause random 1 for 10ms", line])
                small = self.shrink(40)
                self.assertRegex(small, "(?m)" + kept)
                self.write("node.sh", script.replace("sleep 2", "sleep 2.7"))
                self.replay(small, status=1)
                self.write("node.sh", script.replace("exit 1", "rm a.tmp"))
                self.replay(small, status=0)

    def test_it_says_whether_a_failure_needs_the_strict_disk_model(self):
        for sync, answer in [("sync data", "needs the strict"), ("true", "does not need the strict")]:
            with self.subTest(sync):
                write = f'at 1s run "echo 1 > data; {sync}" on n1'
                self.shell("", [write, "at 2s crash n1 losing unsynced for 1s", 'at 4s run "grep 1 data" on n1'])
                self.assertIn(answer, self.mesh("shrink", "test.mesh", "--seed", "1..20", "--budget", 3))
                text = self.mesh("fuzz", "test.mesh", "--until-failure", "--shrink-budget", 0, "--json", status=1)
                self.assertIn(f'"disk_model":"{answer}', text)
