"""Tests graceful restarts, kills of one process, bit rot in files, paused clients, jitter and audits in mid-run."""

from support import MeshTest
from test_clients import RECOVERS, STORE, StoreTest

SERVICE = """
import os, signal, sys, time
def stop(*_):
    time.sleep(0.5)
    print("stopping")
    END
signal.signal(signal.SIGTERM, stop)
print("started")
time.sleep(99)
"""
CLIENT = """
import _socket as socket, json, os, time
link = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
link.settimeout(0.5)
for number in range(int(os.environ["MESH_CLIENT"]) * 1000, 9999):
    call = {"f": "add", "value": number} if number % 2 else {"f": "read", "value": None}
    print(json.dumps({**call, "type": "invoke", "process": number}))
    try:
        link.sendto(json.dumps({**call, "tag": 0}).encode(), (os.environ["MESH_NODE"], 7000))
        reply = json.loads(link.recv(65000))
    except OSError:
        reply = {"type": "info"}
    print(json.dumps({**call, **reply, "process": number}))
    time.sleep(0.3)
"""


class ServiceTests(MeshTest):
    def starts(self):
        return [round(time * 2) / 2 for time, _, line in self.output() if line == "started"]

    def test_a_graceful_restart_waits_for_every_process_but_not_forever(self):
        body = '  run process "python3 -S $MESH_FILES/node.py; true"\ntimeline\n  at 1s restart n1 gracefully'
        for end, starts in [("sys.exit(1)", [0, 1.5]), ("pass", [0, 11])]:
            self.scenario(body, SERVICE.replace("END", end), duration="12s")
            self.assertEqual(self.starts(), starts)
        for end, status in [("sys.exit(1)", 0), ("os.kill(os.getpid(), signal.SIGSEGV)", 1)]:
            self.scenario(body.replace("; true", "").replace("python3", "exec python3"), SERVICE.replace("END", end))
            self.output(status=status)

    def test_a_node_that_loses_a_process_is_restarted_only_if_it_needs_that(self):
        for command, starts in [
            ("sleep 77; exit 1", [0, 2]),
            ("sleep 77 &", [0, 2]),
            ("sleep 77 & sleep 88", [0, 3]),
            ("while :; do sleep 77; done", [0]),
        ]:
            timeline = 'timeline\n  at 1s kill process "77" on n1\n  at 3s heal everything'
            self.scenario(f'  run process "echo started; {command}"\n{timeline}')
            self.assertEqual(self.starts(), starts, command)

    def test_bit_rot_hits_the_chosen_file_of_a_node_that_is_down(self):
        self.scenario(
            '  setup "printf old > a.blk; printf old > b"\n  run process "grep -l old *"\n'
            'timeline\n  at 1s crash n1\n  at 2s bit-rot in "*.blk" on n1\n  at 2s heal everything'
        )
        self.assertEqual(self.lines(), ["a.blk", "b", "b"])

    def test_a_line_that_hits_nothing_is_untested(self):
        for line, reason in [
            ('kill process "other" on n1', "no process had that text"),
            ('bit-rot in "*.blk" on n1', "no file with data"),
            ("pause clients of n1 for 1s", "no client talked"),
            ('fault "connections break" on n1 for 1s', "no transfer"),
        ]:
            self.scenario(f'  run process "sleep 9"\nworkload process "sleep 9"\ntimeline\n  at 1s {line}')
            self.assertIn(reason, self.mesh("replay", "test.mesh", status=3))

    def test_jitter_keeps_its_bound_and_ends(self):
        program = "import time\nwhile True: print(time.time() - time.monotonic()); time.sleep(0.05)"
        for end in [" for 2s", "\n  at 2s clock n1 jitter 200ms\n  at 3s heal everything"]:
            self.scenario("timeline\n  at 1s clock n1 jitter 200ms" + end, program)
            seen = [float(line) for line in self.lines()]
            offsets = [round(offset - seen[0], 3) for offset in seen]
            self.assertTrue(-0.2 <= min(offsets) < -0.1 and 0.1 < max(offsets) <= 0.2, offsets)
            self.assertEqual(set(offsets[-30:]), {0})

    def test_a_setup_that_fails_during_a_fault_is_repeated(self):
        body = '  run process "echo started"\n  setup "sleep 1; {}" on n2\ntimeline\n  at 500ms crash n1 for 1s'
        self.scenario(body.format("test $(date +%s) -gt 1600000001"), nodes=2)
        self.assertEqual(self.lines("n2"), ["started"])
        self.scenario(body.format("false"), nodes=2)
        self.assertIn("never succeeded", self.mesh("replay", "test.mesh", status=3))


class ClientTests(StoreTest):
    def drive_themselves(self):
        self.write("client.py", CLIENT)
        text = (self.folder / "test.mesh").read_text().replace("rate 20/s", "model set-full")
        self.write("test.mesh", text.replace(f'set adapter "{STORE} adapter', 'process "python3 $MESH_FILES/client.py'))

    def test_paused_clients_stop_in_the_middle_of_an_operation(self):
        self.store("set", nodes=2, fault="at 1s pause clients of n1 for 3s", expect=RECOVERS)
        for _ in range(2):
            events = self.events()
            own = [e for e in events if e["host"] == "c1"]
            self.assertEqual({e["host"] for e in events if 1.5 < e["time"] < 4}, {"c2"})
            self.assertEqual([e["type"] for e in own if e["time"] < 4][-1], "invoke")
            self.assertEqual(next(e["type"] for e in own if e["time"] >= 4), "ok")
            self.drive_themselves()

    def test_a_node_may_refuse_a_damaged_disk_while_others_serve(self):
        cluster = f'setup "printf ok > seal"\n  run process "grep -q ok seal && exec {STORE} set"'
        for target, status in [("n1", 0), ("all", 3)]:
            fault = f'at 1s bit-rot in "seal" on {target}\n  at 3500ms restart {target}'
            self.store("set", nodes=3, cluster=cluster, fault=fault, expect=RECOVERS)
            # With rare gossip, the last writes of n1 would be lost with it.
            text = (self.folder / "store.py").read_text()
            self.write("store.py", text + '    gossiped -= 3 * (entry[0] == "add")\n')
            self.replay(status)
            self.drive_themselves()
            self.replay(status)

    def test_wrong_data_from_a_damaged_disk_is_a_failure(self):
        self.store("set", fault='at 3s crash n1 for 1s\n  at 3500ms bit-rot in "log" on n1')
        self.assertIn('bit-rot in "log" on n1', self.replay(1))

    def test_audits_between_faults_raise_no_alarm(self):
        lines = ["10ms crash n1 for 100ms", "1s restart n1 gracefully", "3500ms audit", "4s audit"]
        lines += ['4001ms kill process "store" on n1', "4500ms audit", "5999ms audit"]
        for kind in ["register", "set", "counter", "queue", "lock", "bank", "list-append"]:
            with self.subTest(kind):
                fault = "at " + "\n  at ".join(lines)
                self.store(kind, settings="timeout 300ms", fault=fault, expect=RECOVERS)
                self.replay()

    def test_an_audit_sees_a_loss_that_later_writes_cover(self):
        for audit, status in [("", 0), ("\n  at 1100ms audit", 1)]:
            settings = "keys 1  mix write 100%  from 700ms until 2s  only 1..4, 15..16"
            self.store("register", "forgets-k0", settings=settings, fault="at 1s crash n1 for 200ms" + audit)
            self.replay(status)

    def test_an_audit_reads_the_nodes_that_serve_and_the_workload_continues(self):
        self.store("set", nodes=3, settings="keys 2  mix add 100%", fault="at 1s pause n1 for 4s\n  at 3s audit")
        events = [e for e in self.events() if e["type"] == "ok" and e["time"] < 6]
        reads = {(e["node"], e["key"]) for e in events if e["f"] == "read"}
        self.assertEqual(reads, {(node, key) for node in ["n2", "n3"] for key in ["k0", "k1"]})
        self.assertEqual(events[-1]["f"], "add")

    def test_pinned_workloads_share_their_keys_and_values(self):
        other = f'\nworkload set adapter "{STORE} adapter"\n  timeout 100ms  on '
        settings = f"on n1  mix read 100%{other}n2  mix add 100%{other}n3  mix add 100%"
        self.store("set", nodes=3, settings=settings, expect=RECOVERS)
        events = [e for e in self.events() if e["type"] == "ok"]
        added = [e["value"] for e in events if e["f"] == "add" and e["time"] < 6]
        self.assertEqual(len(added), len(set(added)))
        self.assertLessEqual(set(added), set([e["value"] for e in events if e["node"] == "n1"][-1]))

    def test_only_keeps_the_other_operations(self):
        calls = []
        for only in ["", "only 3, 95..100"]:
            self.store("set", settings="keys 3  from 1s  " + only)
            calls.append([e for e in self.events() if e["type"] == "invoke" and e["time"] < 6])
        self.assertEqual(len(calls[1]), 7)
        self.assertEqual([call for call in calls[0] if call in calls[1]], calls[1])
