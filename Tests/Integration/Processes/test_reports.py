"""Tests that a failure explains itself in the terminal, the bundle and the viewer."""

import json
import re
import resource
import subprocess

from support import MESH, MeshTest
from test_clients import StoreTest
from test_scenarios import CLIENT, STORE

# Appends to a list in a file, and stops syncing after 150 elements.
LISTS = """
import json, os, time
file = os.open("list", os.O_RDWR | os.O_APPEND)
print("recovered", os.path.getsize("list"), "bytes")
first = 5000 if os.path.getsize("list") else 1000
for number in range(first, first + 160):
    print(json.dumps({"type": "invoke", "f": "txn", "value": [["append", 1, number], ["r", 1, None]]}))
    os.write(file, b"%d " % number)
    if number == 1149:
        os.fsync(file)
    value = [["append", 1, number], ["r", 1, [int(word) for word in os.pread(file, 9999, 0).split()]]]
    print(json.dumps({"type": "ok", "f": "txn", "value": value}))
time.sleep(9)
"""
# Both keep their lists to themselves.
TRANSACT = """
import json, sys
lists = {}
def transact(steps):
    for function, key, value in steps:
        if function == "append":
            lists.setdefault(key, []).append(value)
        yield [function, key, list(lists.get(key, [])) if function == "r" else value]
"""
STEPPED = """
for line in map(json.loads, sys.stdin):
    if line["input"] == "start":
        lists = {}
        print(json.dumps({"leads": 1 if line["node"] == "n2" else None}))
    if line["input"] == "call":
        print(json.dumps({"note": "replication failed"}))
        print(json.dumps({"answer": line["id"], "body": {"txn": list(transact(line["body"]["txn"]))}}))
    print(json.dumps({"done": True}), flush=True)
"""
MAELSTROM = """
for line in map(json.loads, sys.stdin):
    body = {"type": line["body"]["type"] + "_ok", "in_reply_to": line["body"]["msg_id"]}
    if "txn" in line["body"]:
        print("replication failed", file=sys.stderr, flush=True)
        body["txn"] = list(transact(line["body"]["txn"]))
    print(json.dumps({"src": line["dest"], "dest": line["src"], "body": body}), flush=True)
"""


class ReportTests(MeshTest):
    def assert_first_screen(self, text, *parts):
        self.assertRegex("\n".join(text.splitlines()[:45]), "(?s)" + ".*".join(map(re.escape, parts)), text)

    def bundle(self, *parts, scenario="test.mesh"):
        """Checks the terminal and a bundle, whose history must give the same explanation, and returns the bundle."""
        self.assert_first_screen(self.mesh("replay", scenario, "--seed", 1, status=1), *parts)
        out = self.folder / f"out{len(list(self.folder.iterdir()))}"
        text = self.mesh("fuzz", scenario, "--seeds", "1+1", "--shrink-budget", 0, "--out", out, status=1)
        self.assert_first_screen(text, *parts)
        bundle = next(out.glob("*/report.txt")).parent
        report, page = (bundle / "report.txt").read_text(), (bundle / "run.html").read_text()
        self.assert_first_screen(report, *parts)
        for part in parts:
            self.assertTrue(part in page, part)
        name, *options = re.search("mesh history check (.*)", report)[1].split()
        checked = json.loads(self.mesh("history", "check", bundle / name, *options, "--json", status=1))
        self.assert_first_screen(report, *checked["anomalies"][0]["details"])
        return bundle

    def test_a_lost_commit_shows_where_lists_differ_and_which_file_was_cut(self):
        body = '  setup "touch list"\ntimeline\n  at 1s crash n1 losing unsynced for 100ms\n'
        self.scenario(body + "expect\n  always process-history", LISTS, duration="2s")
        parts = ["1149 1150", "1149 5000", "n1 loses power", "list is cut from 800 to 750 bytes", "recovered 750"]
        bundle = self.bundle(*parts)
        self.assertRegex((bundle / "n1.log").read_text(), r"^0\.\d+s recovered 0 bytes\n1\.\d+s recovered 750 bytes\n$")
        self.assertNotIn("fsync(", (bundle / "trace.jsonl").read_text())
        self.assert_first_screen(self.mesh("shrink", "test.mesh", "--budget", 1, "-o", "small.mesh"), *parts)

    def test_stepped_and_maelstrom_programs_are_explained_alike(self):
        text = """
            scenario "Test"
            format 2
            duration 5s
            cluster
              nodes 2
              run program "python3 node.py"
            workload program
              mix txn-list-append 100%  rate 30/s  until 1s
            timeline
              at 0s isolate n1 for 1s
            expect
              always program-workload
        """
        self.write("test.mesh", text)
        for program in (STEPPED, MAELSTROM):
            self.write("node.py", TRANSACT + program)
            bundle = self.bundle("T1: process", "rules out", "partition n1 | n2", "replication failed")
            self.assertIn("replication failed", (bundle / "n2.log").read_text())
            self.assertEqual("n2 becomes the leader" in (bundle / "report.txt").read_text(), program == STEPPED)

    def test_the_message_of_a_panic_is_shown_in_spite_of_its_dump(self):
        for message in ("panic: index 7 is out of range", "no known word says why"):
            program = f"""
                import os, time
                print("FATAL: still starting", *range(50), sep="\\n")
                time.sleep(1)
                print({message!r}, *(f"frame {{number}}" for number in range(500)), sep="\\n")
                os.abort()
            """
            self.scenario("", program)
            self.assert_first_screen(self.mesh("replay", "test.mesh", status=1), message, "frame 499")
            self.assertIn(message, self.mesh("replay", "test.mesh", "--json", status=1))

    def test_a_power_failure_names_each_kind_of_loss(self):
        program = """
            import os, time
            assert time.time() < 1600000001
            open("changed", "r+").write("new")
            open("created", "w")
            open("temporary", "w")
            os.rename("temporary", "replaced")
            os.remove("removed")
        """
        setup = '  setup "echo old | tee changed replaced removed intact"\n'
        self.scenario(setup + "timeline\n  at 1s crash n1 losing unsynced for 1s", program)
        text = self.mesh("replay", "test.mesh", status=1)
        self.assert_first_screen(text, "changed has 3 bytes", "replaced is roll", "created is gone", "removed is back")
        self.assertNotRegex(text, "intact|temporary")

    def test_the_diagram_has_bit_rot_and_kills(self):
        timeline = 'timeline\n  at 1s bit-rot on n1\n  at 2s crash n1 for 1s\n  at 4s run "false" on n1'
        self.scenario(f'  setup "echo data > file"\n{timeline}')
        page = self.mesh("view", "test.mesh", "-o", "-")
        for record in ('["f",0,"disk","bit-rot on n1"', '["h",1,"down","is killed"]', "file has a flipped bit"):
            self.assertTrue(record in page, record)
        self.mesh("view", "test.mesh", "-o", "run.SVG")
        self.assertTrue((self.folder / "run.SVG").read_text().startswith("<svg"))

    def test_an_operation_names_the_node_that_replied(self):
        self.write("client.py", CLIENT)
        body = '  setup "echo null > register"\nworkload process "python3 $MESH_FILES/client.py"\n  clients 2\n'
        self.scenario(body + "expect\n  always linearizable", STORE.replace("SYNC", "pass"), nodes=2, duration="2s")
        pairs = re.findall(r"(n.) +process .* by (c.)", self.mesh("replay", "test.mesh", status=1))
        self.assertEqual(set(pairs), {("n1", "c1"), ("n2", "c2")})

    def test_a_crash_loop_is_one_line_and_no_kill(self):
        timeline = 'timeline\n  at 1s bit-rot on n1\n  at 2s restart n1\n  at 14500ms run "false" on n2'
        program = "assert open('file', 'rb').read() == b'data'"
        self.scenario(f'  setup "printf data > file"\n{timeline}', program, nodes=2, duration="15s")
        text = self.mesh("replay", "test.mesh", status=1)
        self.assert_first_screen(text, "flipped bit", "n1 is killed", "exits with an error 13 times", "AssertionError")

    def test_system_calls_come_on_request_and_name_files(self):
        self.scenario("", "import os\nos.fsync(os.open('a', os.O_CREAT))\nos.rename('a', 'b')")
        self.assertNotIn("fsync(", self.mesh("trace", "test.mesh"))
        calls = self.mesh("trace", "test.mesh", "--calls")
        self.assertRegex(calls, r'(?s)fsync\(descriptor=3<a>.*rename\(path="a", newPath="b"')

    def test_each_workload_counts_its_operations(self):
        client = """
            for number in $(seq $1); do
                for type in invoke ok; do echo '{"type": "'$type'", "f": "add", "value": 1}'; done
            done
        """
        self.write("client", client)
        workload = 'workload process "sh $MESH_FILES/client {}"\n  clients {}\n'
        self.scenario(workload.format(3, 2) + workload.format(5, 1))
        run = json.loads(self.mesh("replay", "test.mesh", "--json", status=3).splitlines()[0])
        self.assertEqual([workload["operations_completed"] for workload in run["workloads"]], [6, 5])

    def test_a_history_that_exceeds_the_memory_is_unknown(self):
        with (self.folder / "large.jsonl").open("w") as file:
            file.truncate(3 << 30)
        for command in ("history", "lin"):
            result = subprocess.run(
                [MESH, command, "check", file.name],
                preexec_fn=lambda: resource.setrlimit(resource.RLIMIT_AS, (2 << 30, 2 << 30)),
                capture_output=True,
                text=True,
                check=False,
            )
            self.assertEqual(result.returncode, 3, result.stderr)
            self.assertIn("out of memory", result.stderr)


class AuditReportTests(StoreTest):
    def test_long_final_reads_are_not_cut_at_their_start(self):
        self.store("list-append", nodes=2, settings="keys 1  consistency read-uncommitted  settle 1s")
        self.assertRegex(self.replay(1), r"the final read at n. returns \d+ elements")
