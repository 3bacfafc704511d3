"""Tests hosts, their network and their clocks, and the commands that run scenarios of processes."""

import json
import re

from support import MeshTest

ECHO = """
import os, socket, time
if os.environ["MESH_HOST"] == "n1":
    server = socket.create_server(("", 80))
    while True:
        peer = server.accept()[0]
        while data := peer.recv(99):
            peer.send(data)
time.sleep(0.1)
peer = None
for second in range(1, 6):
    try:
        peer = peer or socket.create_connection(("n1", 80), timeout=0.4)
        peer.send(b"x")
        print("echo" if peer.recv(1) else "closed")
    except OSError as error:
        print(type(error).__name__)
        peer = peer if isinstance(error, TimeoutError) else None
    time.sleep(1600000000 + second - time.time() + 0.1)
"""

# A register on n1 that acknowledges a write before it is durable, unless it syncs.
STORE = """
import os, socket
server = socket.socket(type=socket.SOCK_DGRAM)
server.bind(("", 80))
file = os.open("register", os.O_RDWR)
while True:
    request, client = server.recvfrom(99)
    if request != b"null":
        os.pwrite(file, request.ljust(9), 0)
        SYNC
    server.sendto(os.pread(file, 9, 0), client)
"""
CLIENT = """
import json, os, random, socket, time
while True:
    value = random.choice([None, random.randrange(999)])
    operation = {"f": "read" if value is None else "write", "value": value}
    print(json.dumps({**operation, "type": "invoke"}))
    peer = socket.socket(type=socket.SOCK_DGRAM)
    peer.settimeout(0.3)
    peer.sendto(json.dumps(value).encode(), (os.environ["MESH_NODE"], 80))
    try:
        print(json.dumps({**operation, "type": "ok", "value": json.loads(peer.recv(99))}))
    except TimeoutError:
        print(json.dumps({**operation, "type": "info"}))
    time.sleep(0.1)
"""


class HostTests(MeshTest):
    def test_hosts_have_names_commands_and_disks_of_their_own(self):
        body = """
              run process "hostname; ls; getent hosts c1 n1; echo $MESH_NODES" on n2
              setup "touch all"
              setup "touch second" on n2
            workload process "echo $MESH_CLIENT $MESH_NODE"
              clients 2
            timeline
              at 1s restart n1 with "ls"
        """
        self.scenario(body, "print('first')", nodes=2)
        printed = [(host, " ".join(line.split())) for _, host, line in self.output()]
        expected = {
            "n1": ["first", "all"],
            "n2": ["n2", "all", "second", "10.1.0.1 c1", "10.0.0.1 n1", "n1 n2"],
            "c2": ["2 n2"],
        }
        self.assertEqual({name: [line for host, line in printed if host == name] for name in expected}, expected)

    def test_a_peer_notices_each_fault_as_on_a_real_network(self):
        cases = {
            "crash n1 for 2s": "echo closed BrokenPipeError echo echo",
            "crash n1": "echo closed BrokenPipeError ConnectionRefusedError ConnectionRefusedError",
            "crash n1 losing unsynced for 1400ms": "echo TimeoutError ConnectionResetError echo echo",
            "isolate n1 for 1100ms": "echo TimeoutError echo echo echo",
            "pause n1 for 2s": "echo TimeoutError TimeoutError echo echo",
        }
        for fault, expected in cases.items():
            with self.subTest(fault):
                self.scenario(f"timeline\n  at 500ms {fault}", ECHO, nodes=2)
                self.assertEqual(self.lines("n2"), expected.split())

    def test_tcp_delivers_every_byte_on_a_bad_network_and_udp_does_not(self):
        program = """
            import os, socket, time
            data, udp = bytes(range(251)) * 8000, socket.socket(type=socket.SOCK_DGRAM)
            if os.environ["MESH_HOST"] == "n1":
                udp.bind(("", 80))
                stream = socket.create_server(("", 80)).accept()[0].makefile("rb")
                time.sleep(5)
                print(stream.read() == data)
                udp.setblocking(False)
                numbers = set()
                try:
                    while True:
                        numbers.add(udp.recv(9))
                except BlockingIOError:
                    print(50 < len(numbers) < 100)
            else:
                time.sleep(0.1)
                for number in range(100):
                    udp.sendto(bytes([number]), ("n1", 80))
                socket.create_connection(("n1", 80)).sendall(data)
                print(socket.socket().connect_ex(("192.0.2.1", 80)))
        """
        network = "network\n  latency 1ms..30ms  loss 15%  duplicate 10%  reorder 20%"
        self.scenario(network, program, nodes=2, duration="600s")
        for seed in range(1, 6):
            self.assertEqual(sorted(line for _, _, line in self.output(seed)), ["101", "True", "True"])

    def test_short_transfers_split_reads_and_writes_and_lose_nothing(self):
        program = """
            import os, select, socket, time
            data, counts = bytes(range(100)), []
            if os.environ["MESH_HOST"] == "n1":
                peer, edges, received = socket.create_server(("", 80)).accept()[0], select.epoll(), b""
                edges.register(peer, select.EPOLLIN | select.EPOLLET)
                while len(received) < 100 * len(data) and edges.poll():
                    # Like nginx, it takes a short read to mean that nothing more is there.
                    received += peer.recv(999)
                    counts.append(len(received) % len(data))
                print("reads", any(counts), received == 100 * data)
            else:
                time.sleep(0.1)
                peer, file = socket.create_connection(("n1", 80)), os.open("file", os.O_RDWR | os.O_CREAT)
                peer.setblocking(False)
                for name, write in ("sends", peer.send), ("writes", lambda rest: os.write(file, rest)):
                    calls = 0
                    for _ in range(100):
                        rest = data
                        while rest:
                            rest, calls = rest[write(rest):], calls + 1
                        time.sleep(0.01)
                    print(name, calls > 100)
                print("file", os.pread(file, 99999, 0) == 100 * data)
        """
        cases = {
            "": "reads False True, sends False, writes False, file True",
            'timeline\n  at 0s fault "short transfers" on n1': "reads True True, sends False, writes False, file True",
            'timeline\n  at 0s fault "short transfers" on n2': "sends True, writes True, file True",
        }
        for timeline, expected in cases.items():
            with self.subTest(timeline):
                self.scenario(timeline, program, nodes=2)
                lines = [line for _, _, line in sorted(self.output(), key=lambda entry: entry[1])]
                self.assertTrue(", ".join(lines).endswith(expected) and lines[0].endswith("True"), lines)

    def test_connections_between_nodes_break_and_those_of_clients_do_not(self):
        program = """
            import os, socket, threading, time
            def echo(peer):
                try:
                    while peer.send(peer.recv(1)):
                        pass
                except ConnectionResetError:
                    print("reset")
            if os.environ["MESH_HOST"] == "n1":
                server = socket.create_server(("", 80))
                while True:
                    threading.Thread(target=echo, args=server.accept()[:1]).start()
            time.sleep(0.1)
            peer = socket.create_connection(("n1", 80))
            try:
                while peer.send(b"x") and peer.recv(1):
                    time.sleep(0.01)
            except ConnectionResetError:
                print("reset")
        """
        timeline = 'timeline\n  at 2s fault "connections break" on n1 for 2s'
        self.scenario(f'workload process "python3 $MESH_FILES/node.py"\n{timeline}', program, nodes=2)
        printed = [(2 <= time < 4, host, line) for time, host, line in self.output()]
        self.assertEqual(printed, [(True, "n1", "reset"), (True, "n2", "reset")])

    def test_a_jump_moves_only_the_date_and_a_drift_both_clocks(self):
        program = """
            import time
            start = time.time(), time.monotonic()
            time.sleep(3)
            print(round(time.time() - start[0]), round(time.monotonic() - start[1]))
        """
        self.scenario("timeline\n  at 1s clock n1 jump -60s\n  at 0s clock n2 drift +500000ppm", program, nodes=2)
        self.assertEqual([(round(time), line) for time, _, line in self.output()], [(2, "3 3"), (3, "-57 3")])


class VerdictTests(MeshTest):
    def store(self, expectation="always linearizable", sync="os.fsync(file)", timeline="", client=CLIENT):
        self.write("client.py", client)
        body = '  setup "echo null > register"\nworkload process "python3 $MESH_FILES/client.py"\n  clients 2\n'
        self.scenario(f"{body}{timeline}\nexpect\n  {expectation}", STORE.replace("SYNC", sync), duration="8s")

    def test_a_process_that_fails_by_itself_breaks_the_run(self):
        cases = {
            "raise KeyError('gone')": "KeyError: 'gone'",
            "import os\nif os.fork() == 0: os.abort()\nos.wait()": "crashed with SIGABRT",
        }
        for program, text in cases.items():
            self.scenario("", program)
            self.assertIn(text, self.mesh("replay", "test.mesh", status=1))
        self.scenario("", "import os, time\nif os.fork() == 0: time.sleep(1), os._exit(4)")
        self.assertIn("the daemon python3 ended with status 4", self.mesh("replay", "test.mesh", status=1))
        self.scenario('workload process "false"')
        self.assertIn('on c1, "false" ended with status 1', self.mesh("replay", "test.mesh", status=1))
        self.scenario("", "while True: pass", duration="1200ms")
        self.assertIn("perhaps in an endless loop", self.mesh("replay", "test.mesh", status=3))
        self.scenario("  spin-limit 1s", "import itertools\nfor _ in itertools.count(): pass")
        self.assertIn("is in an endless loop", self.mesh("replay", "test.mesh", status=1))

    def test_a_disk_error_excuses_only_a_failure_that_follows_soon(self):
        program = "import os, time\nif os.system('sleep 1; echo a > f'): time.sleep({}), os.abort()"
        for delay, status in ((1, 0), (20, 1)):
            self.scenario("timeline\n  at 500ms disk full on n1 for 1s", program.format(delay), duration="30s")
            self.mesh("replay", "test.mesh", status=status)

    def test_no_pass_if_a_fault_or_the_command_never_happens(self):
        for fault in ("failed fsync", 'fault "short transfers"', 'fault "connections break"'):
            self.scenario(f"timeline\n  at 1s {fault} on n1 for 2s")
            self.assertIn("had no effect", self.mesh("replay", "test.mesh", status=3))
        for program, text in (("", "no program ran"), ("import time; time.sleep(2)", "nothing to damage")):
            self.scenario("timeline\n  at 1s bit-rot on n1", program)
            self.assertIn(text, self.mesh("replay", "test.mesh", status=3))
        self.scenario('  setup "sleep 100"')
        self.assertIn("never ended", self.mesh("replay", "test.mesh", status=3))

    def test_commands_of_the_timeline_are_checked(self):
        cases = {
            '"echo ready" on all output "ready"': 0,
            '"echo ready" on n1 output "done"': 1,
            '"exit 3" on n1': 1,
            '"exit 3" on n1 status 3': 0,
            '"sleep 100" on n1 status any': 0,
            '"sleep 100" on n1': 3,
            '"sleep 2" on n1\n  at 2s crash n1': 3,
        }
        for line, status in cases.items():
            with self.subTest(line):
                self.scenario(f"timeline\n  at 1s run {line}", nodes=2)
                self.mesh("replay", "test.mesh", status=status)

    def test_assertions_are_properties(self):
        def scenario(kind, **fields):
            line = json.dumps({"antithesis_assert": {"assert_type": kind, "message": "named", "hit": True, **fields}})
            self.scenario("", f"import os\nprint({line!r}, file=open(os.environ['ANTITHESIS_SDK_LOCAL_OUTPUT'], 'w'))")

        cases = [
            ("always", {"condition": True}, 0),
            ("always", {"condition": False}, 1),
            ("always", {"condition": False, "details": {"file": "\udc80"}}, 1),
            ("always", {"hit": False, "must_hit": True}, 3),
            ("sometimes", {"condition": True}, 0),
            ("sometimes", {"condition": False}, 3),
            ("reachability", {"must_hit": False}, 1),
        ]
        for kind, fields, status in cases:
            with self.subTest(f"{kind} {fields}"):
                scenario(kind, **fields)
                text = self.mesh("fuzz", "test.mesh", "--seeds", "1+2", "--shrink-budget", "0", status=status)
                self.assertEqual('named"' in text, status != 0, text)

    def test_no_pass_for_a_store_that_is_silent_or_stops_or_for_a_client_that_buffers(self):
        stop = "import time; time.time() > 1600000001 and time.sleep(9999)"
        for sync in ("continue", stop):
            self.store(sync=sync)
            self.mesh("replay", "test.mesh", status=3)
            self.store("always cluster-recovers", sync=sync)
            self.assertIn("has succeeded again", self.mesh("replay", "test.mesh", status=1))
        self.store(client="import sys\nsys.stdout = open(1, 'w', 500)\n" + CLIENT)
        self.assertIn("flush", self.mesh("replay", "test.mesh", status=3))
        self.store(client="print('nothing')")
        self.assertIn("no program printed an operation", self.mesh("replay", "test.mesh", status=3))

    def test_no_pass_if_the_history_misses_what_happened(self):
        hang = "import time; time.time() > 1600000005 and time.sleep(9999)"
        for client in (CLIENT, CLIENT.replace("peer.settimeout(0.3)", "pass")):
            for timeline in ("", "timeline\n  at 1s clock n1 skew +1ms"):
                self.store(sync=hang, client=client, timeline=timeline)
                self.assertIn("no operation succeeded after", self.mesh("replay", "test.mesh", status=3))
        self.assertIn('"invoke"', self.mesh("trace", "test.mesh", "--format", "jepsen"))
        self.store(client=CLIENT.replace("sleep(0.1)", "sleep(0.1 if time.time() < 1600000001 else 99)"))
        self.assertIn("no operation of c1 succeeded after", self.mesh("replay", "test.mesh", status=3))
        self.store(timeline="  until 4s\ntimeline\n  at 5s crash n1 wiped for 1s")
        self.assertIn("no read succeeded after n1 stopped", self.mesh("replay", "test.mesh", status=3))
        for line in ('INFO {"type": "ok", "f": "read"}', '{"type": "OK", "f": "read"}', '{"type": "ok", "f": "re'):
            self.store(client=f"print({line!r})" + CLIENT)
            self.assertIn("cannot be read", self.mesh("replay", "test.mesh", status=3))
        self.store()
        self.write("test.mesh", (self.folder / "test.mesh").read_text().split("expect")[0])
        self.assertIn("nothing checks", self.mesh("replay", "test.mesh", status=3))

    def test_fuzz_finds_a_missing_sync_and_shrinks_and_draws_it(self):
        self.store(sync="pass")
        self.mesh("fuzz", "test.mesh", "--seeds", "1+8", "--without", "crashes")
        self.mesh("fuzz", "test.mesh", "--until-failure", "--out", "out", "--junit", "junit.xml", status=1)
        self.assertIn("<failure", (self.folder / "junit.xml").read_text())
        shrunk = next(self.folder.glob("out/*/shrunk.mesh"))
        self.assertEqual(len(re.findall(r"^  at ", shrunk.read_text(), re.M)), 1, shrunk.read_text())
        self.assertIn("linearizable", self.mesh("replay", shrunk, status=1))
        self.mesh("view", shrunk, "-o", "run.html", status=None)
        self.assertIn("c1 invoke read", (self.folder / "run.html").read_text())

    def test_shards_add_up_to_the_campaign(self):
        self.store()
        whole = self.mesh("fuzz", "test.mesh", "--seeds", "1+6")
        for shard in (1, 2):
            self.mesh("fuzz", "test.mesh", "--seeds", "1+6", "--shard", f"{shard}/2", "--out", shard)
        self.assertIn(re.search(r"campaign digest \w+", whole)[0], self.mesh("fuzz", "merge", 1, 2))

    def test_a_run_is_the_same_however_it_is_watched_or_copied(self):
        self.store(timeline="timeline\n  chaos crashes losing unsynced every ~2s lasting ~200ms until 5s")
        options = [[], ["--output"], ["--trace", "1.jsonl"], ["--trace", "2.jsonl"]]
        digests = {re.search(r"digest (\w+)", self.mesh("replay", "test.mesh", *words))[1] for words in options}
        self.assertEqual(len(digests), 1)
        self.assertIn("recvfrom(", (self.folder / "1.jsonl").read_text())
        self.mesh("diff", "1.jsonl", "2.jsonl")
        self.assertIn("datagram", self.mesh("trace", "1.jsonl"))
        self.mesh("replay", "test.mesh", "--verify")
        self.mesh("fuzz", "test.mesh", "--seeds", "1+1", "--explore", "branching")

    def test_a_campaign_shows_the_first_call_that_differs(self):
        self.scenario("", "print(open('/proc/interrupts').read())")
        text = self.mesh("fuzz", "test.mesh", "--seeds", "1+1", status=4)
        self.assertIn("reads /proc/interrupts", text)
        self.assertRegex(text, r"python3\[\d+\] \w+\(")

    def test_a_program_for_maelstrom_recovers_under_virtual_time(self):
        proxy = """
            import json, sys
            asked = []
            for line in sys.stdin:
                message = json.loads(line)
                body, peer = message["body"], "lin-kv"
                if body["type"] == "init":
                    body, peer = {"type": "init_ok", "in_reply_to": body["msg_id"]}, message["src"]
                elif message["src"] == "lin-kv":
                    peer, body["in_reply_to"] = asked[body["in_reply_to"]]
                else:
                    asked.append((message["src"], body["msg_id"]))
                    body["msg_id"] = len(asked) - 1
                print(json.dumps({"src": message["dest"], "dest": peer, "body": body}), flush=True)
        """
        self.write("proxy.py", proxy)
        text = """
            scenario "Proxy"
            format 2
            duration 3s
            cluster
              nodes 2
              run program "python3 proxy.py"
            workload kv
              mix put 30% get 40% cas 30%
            expect
              always linearizable
              always cluster-recovers
        """
        self.write("test.mesh", text)
        self.mesh("replay", "test.mesh", "--verify")

    def test_mistakes_in_a_file_are_explained(self):
        cases = {
            "workload kv": 'workload process "COMMAND"',
            'workload process "x"\n  rate 5/s': "chooses its operations",
            'workload process "x"\n  model set': "always process-history",
            'workload process "x"\n  model heap': "is no model",
            '  setup ""': "cannot be empty",
            '  setup "x" on n7': "n7",
            "timeline\n  at 1s upgrade n1": "restart n1 with",
            '  files "missing"': "missing",
            'timeline\n  at 1s fault "short transfer" on n1': "short transfers",
        }
        for body, text in cases.items():
            with self.subTest(body):
                self.scenario(body)
                self.assertIn(text, self.mesh("replay", "test.mesh", status=2))
