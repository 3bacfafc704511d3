"""Tests the clients that Mesh drives, their audit, and the lines ready and leader."""

import itertools
import json
import random
import re
import shutil

from support import HERE, MeshTest

STORE = "python3 -S $MESH_FILES/store.py"
RECOVERS = "always cluster-recovers"


class StoreTest(MeshTest):
    def store(self, kind, bug="", nodes=1, cluster="", settings="", fault="", expect="", adapter=STORE + " adapter"):
        shutil.copy(HERE / "programs/store.py", self.folder)
        self.write(
            "test.mesh",
            f'scenario "Test"\nformat 2\nduration 6s\ncluster\n  nodes {nodes}\n  run process "{STORE} {kind} {bug}"\n'
            f'  ready prints "listening"\n  {cluster}\n'
            f'workload {kind} adapter "{adapter}"\n  clients 2  rate 20/s  {settings}\n'
            + (f"timeline\n  {fault}\n" if fault else "")
            + f"expect\n  always process-history\n  {expect}\n",
        )

    def replay(self, status=0):
        return self.mesh("replay", "test.mesh", "--seed", 1, status=status)

    def events(self):
        return [{**json.loads(line), "time": time, "host": host} for time, host, line in self.output() if "{" in line]


class WorkloadTests(StoreTest):
    def test_each_workload_holds_only_if_the_store_syncs(self):
        for kind in ["register", "set", "counter", "queue", "lock", "bank", "list-append"]:
            mix = "mix enqueue 80% dequeue 20%" if kind == "queue" else ""
            with self.subTest(kind):
                self.store(kind, settings=mix, fault="at 2s crash n1 losing unsynced for 1s", expect=RECOVERS)
                self.replay()
                # Only the audit runs after this fault.
                self.store(kind, "unsynced", settings=mix + " until 4s", fault="at 5s crash n1 losing unsynced")
                self.assertIn("process-history", self.replay(1))

    def test_a_write_that_timed_out_may_take_effect_at_any_moment_of_the_audit(self):
        # The first add gets no reply. Its element appears after a number of reads, first at one node alone.
        server = """
            import json, socket, time
            link, elements, late, reads, since = socket.socket(type=socket.SOCK_DGRAM), [], None, 0, None
            link.bind(("", 80))
            while True:
                text, peer = link.recvfrom(999)
                request = json.loads(text)
                reply = {"type": "ok"}
                if request["f"] == "add" and late is None:
                    late, reply = request["value"], {"type": "info", "error": "timeout"}
                elif request["f"] == "add":
                    elements.append(request["value"])
                else:
                    reads += 1
                    if reads == %d:
                        since, first = time.time(), request["node"]
                    has_it = since and (request["node"] == first or time.time() > since + %d)
                    reply["value"] = elements + [late] * bool(has_it)
                link.sendto(json.dumps(reply).encode(), peer)
        """
        adapter = """
            import socket, sys
            link = socket.socket(type=socket.SOCK_DGRAM)
            for line in sys.stdin:
                link.sendto(line.encode(), ("n1", 80))
                print(link.recv(9999).decode())
        """
        self.write("adapter.py", adapter)
        body = """
            workload set adapter "python3 -S $MESH_FILES/adapter.py"
              from 100ms  settle 5s
              mix add 100%
            expect
              always process-history
        """
        # The audit of three nodes reads each twice, and only a node that never catches up breaks it.
        for read in range(1, 7):
            for lag, status in [(1, 0), (3600, 1)]:
                with self.subTest(read=read, lag=lag):
                    self.scenario(body, server % (read, lag), nodes=3, duration="1s")
                    self.replay(status)

    def test_a_cluster_that_dies_before_its_first_reply_differs_from_a_wrong_scenario(self):
        # A first start takes a second. The buggy server never gets over an interrupted one.
        server = """
            import os, socket, time
            if not os.path.exists("done"):
                time.sleep(9999 if %s and os.path.exists("begun") else 0)
                open("begun", "w").close()
                time.sleep(1)
                open("done", "w").close()
            listener = socket.create_server(("%s", 80))
            print("up")
            while True:
                with listener.accept()[0] as client:
                    client.send(client.recv(9))
        """
        adapter = """
            import json, socket, sys
            for request in map(json.loads, sys.stdin):
                try:
                    with socket.create_connection((request["node"], 80)) as server:
                        server.send(b"x") and server.recv(9)
                    print('%s')
                except OSError as error:
                    print(json.dumps({"type": "fail", "error": str(error)}))
        """
        body = """
              %s
            workload set adapter "python3 -S $MESH_FILES/adapter.py"
              mix read 100%%  from 3s
            timeline
              at %dms  crash all for 100ms
            expect
              always process-history
              always cluster-recovers
        """
        for seed, mistake in enumerate(4 * ["", "ready", "mute", "loopback"]):
            choose, has_bug = random.Random(seed), seed >= 4
            ready = 'ready prints "never"' if mistake == "ready" else choose.choice(["", 'ready prints "up"'])
            program = server % (has_bug, "127.0.0.1" if mistake == "loopback" else "")
            self.write("adapter.py", adapter % ("" if mistake == "mute" else '{"type": "ok", "value": []}'))
            self.scenario(body % (ready, choose.randint(200, 900)), program, choose.randint(1, 3), "4s")
            with self.subTest(has_bug=has_bug, mistake=mistake, ready=ready):
                is_broken = has_bug and not mistake
                # Without a write, the audit of a correct server is unknown too.
                text = self.replay(1 if is_broken else 3)
                self.assertEqual("has never served" in text, is_broken)
                self.assertNotIn("wiped", text)
                self.assertTrue(mistake != "loopback" or has_bug or "0.0.0.0" in text, text)

    def test_the_store_is_not_blamed_for_an_adapter_that_never_confirms_one_kind_of_operation(self):
        kinds = {
            "register": ["read", "write", "cas"],
            "set": ["read", "add"],
            "queue": ["dequeue", "enqueue"],
            "lock": ["acquire", "release"],
            "bank": ["read", "transfer"],
            "list-append": ["append"],
        }
        choose = random.Random(1)
        for kind, name in [(kind, name) for kind, names in kinds.items() for name in names]:
            manner = choose.choice(["refuses", "doubts"])
            fault = choose.choice(["", "at 2s crash n1 losing unsynced for 1s"])
            with self.subTest(kind=kind, name=name, manner=manner, fault=fault):
                self.store(kind, fault=fault, expect=RECOVERS, adapter=f"{STORE} adapter {manner}-{name}")
                self.assertIn(f"no {name} has ever succeeded", self.replay(3))

    def test_the_store_is_not_blamed_for_an_adapter_that_takes_a_missing_value_for_an_error(self):
        kinds = {"register": "keys 60", "set": "keys 60", "counter": "keys 60", "queue": "", "list-append": "keys 200"}
        for (kind, keys), fault in zip(kinds.items(), itertools.cycle(["", "at 2s crash n1 for 1s"])):
            with self.subTest(kind=kind, fault=fault):
                self.store(kind, settings=keys, fault=fault, expect=RECOVERS, adapter=f"{STORE} adapter doubts-empty")
                self.assertIn("no read of an empty key has ever succeeded", self.replay(3))

    def test_such_an_adapter_hides_no_lost_write(self):
        fault = "at 5s crash n1 losing unsynced"
        self.store("register", "unsynced", 1, "", "until 4s", fault, RECOVERS, f"{STORE} adapter refuses-cas")
        self.assertIn("not-linearizable", self.replay(1))

    def test_a_fault_before_the_first_write_is_blamed_if_only_reads_return(self):
        self.store("set", "fragile", settings="from 3s", fault="at 2s crash n1 for 500ms", expect=RECOVERS)
        self.assertIn('has never served "add", although it does on empty disks', self.replay(1))

    def test_no_pass_for_an_adapter_that_answers_by_itself(self):
        self.write("adapter.py", """
            import json, sys
            elements = []
            for request in map(json.loads, sys.stdin):
                elements += [request["value"]] * (request["f"] == "add")
                print(json.dumps({"type": "ok", "value": request["value"] or elements}))
        """)
        for clients in (1, 2):
            workload = f'workload set adapter "python3 -S $MESH_FILES/adapter.py"\n  clients {clients}\n'
            self.scenario(workload + "expect\n  always process-history", "import time; time.sleep(9999)")
            self.assertIn("no data to any node", self.replay(3))

    def test_a_lock_must_exclude_others_even_if_its_tokens_grow(self):
        self.store("lock", "shared")
        self.assertIn("two-holders", self.replay(1))

    def test_a_seed_and_the_printed_scenario_give_the_same_operations(self):
        self.store("register", cluster='leader "true" on n1', settings="keys 4 zipf  timeout 1s  settle 3s")
        events = self.events()
        self.mesh("check", "--write", "test.mesh")
        self.assertEqual(self.events(), events)
        self.assertIn("timeout 1s", (self.folder / "test.mesh").read_text())

    def test_an_operation_without_a_reply_is_indeterminate(self):
        self.store("register", settings="timeout 300ms", fault="at 2s pause n1 for 1s")
        self.assertEqual({e["error"] for e in self.events() if e["type"] == "info"}, {"no reply within 300ms"})

    def test_a_wrong_adapter_is_explained(self):
        for command, message in [
            ("echo hello", "write logs to standard error"),
            ("""echo '{"type": "good"}'""", '"type" must be'),
            ("""echo '{"type": "ok", "val": 1}'""", '"value" must be an integer or null'),
            ("""echo '{"type": "ok", "value": "1"}'""", '"value" must be an integer or null'),
            ("""echo '{"type": "fail"}'; echo '{"type": "fail"}'""", "unasked"),
            ("echo oops >&2; exit 1", "status 1 (oops)"),
            ("exit 0", "must keep running"),
            ("exec no-such-program", "missing or not executable"),
            (":", "does it flush"),
        ]:
            with self.subTest(command):
                self.write("adapter", f"while read -r line; do {command}; done")
                self.store("register", adapter="sh $MESH_FILES/adapter", expect=RECOVERS)
                self.assertIn(message, self.replay(3))

    def test_wrong_settings_are_rejected(self):
        for kind, settings, message in [
            ("set", "model mutex", "set-full or set"),
            ("set", "mix cas 100%", "an operation"),
            ("set", "on random 1", "named nodes"),
            ("bank", "keys 1", "at least 2 keys"),
            ("register", "consistency serializable", "no consistency model"),
            ("set", '\nworkload process "true"', "one kind of workload"),
        ]:
            self.store(kind, settings=settings)
            self.assertIn(message, self.mesh("check", "test.mesh", status=2))

    def test_the_starter_has_a_bug_that_one_line_fixes(self):
        self.mesh("new", "shop", "--process")
        self.mesh("replay", "shop/shop.mesh", "--seed", 1, status=1)
        self.write("shop/server.py", (self.folder / "shop/server.py").read_text().replace("# os.fsync", "os.fsync"))
        self.mesh("replay", "shop/shop.mesh", "--seed", 1)


class AuditTests(StoreTest):
    def test_replicas_may_lag_but_not_diverge(self):
        for kind in ["set", "counter"]:
            self.store(kind, nodes=3, fault="at 2s isolate n2", expect=RECOVERS)
            finals = {e["node"] for e in self.events() if e.get("final?") and e["type"] == "ok"}
            self.assertEqual(finals, {"n1", "n2", "n3"})
            self.store(kind, "diverges", nodes=3, settings="settle 10s", fault="at 4s crash n3 for 1s")
            self.replay(1)

    def test_retired_keys_are_read(self):
        self.store("register", "forgets-k0", settings="keys 1", fault="at 5s crash n1")
        self.assertIn("k0", self.replay(1))

    def test_a_lost_commit_breaks_a_model_that_allows_stale_reads(self):
        settings = "consistency serializable  until 4s"
        self.store("list-append", "unsynced", settings=settings, fault="at 5s crash n1 losing unsynced")
        self.assertIn("lacks the acknowledged element", self.replay(1))

    def test_an_audit_that_cannot_finish_does_not_hold(self):
        for expect, status in [("", 3), (RECOVERS, 1)]:
            self.store("set", "refuses", nodes=2, fault="at 3s crash n2 for 1s", expect=expect)
            self.assertIn("the audit could not read k0 at n2: refuses", self.replay(status))

    def test_recovery_needs_writes(self):
        self.store("set", "read-only", fault="at 5s crash n1", expect=RECOVERS)
        self.assertIn("the audit could not add k0: read-only", self.replay(1))

    def test_a_node_that_hangs_after_a_fault_has_not_recovered_with_or_without_a_second_thread(self):
        endless = ["while is_restart: pass", "while is_restart and len(entries) > len(host) - 9: continue"]
        busy = ["while is_restart: is_restart += 1", "while is_restart: os.access('lock', os.F_OK)"]
        for loop, threads in [*itertools.product(endless, [0, 1]), *itertools.product(busy, [0])]:
            with self.subTest(loop=loop, threads=threads):
                self.store("set", cluster="spin-limit 1s", fault="at 3s crash n1 for 1s", expect=RECOVERS)
                start = "import _thread\n" + "_thread.start_new_thread(time.sleep, (1e6,))\n" * threads
                source = (self.folder / "store.py").read_text()
                self.write("store.py", source.replace('print("listening")', f'print("listening")\n{start}{loop}'))
                # Another thread could still end the loop.
                self.assertIn("the audit could not read k0" if threads else "is in an endless loop", self.replay(1))

    def test_a_replay_can_stop_at_any_moment_of_the_audit(self):
        self.store("set", "refuses", fault="at 3s crash n1 for 1s", expect=RECOVERS)
        choose = random.Random(1)
        # The audit begins at 6 s, and tries for 30 s.
        for milliseconds in [6000, choose.randrange(6001, 6100), *choose.sample(range(6100, 35_000), 2)]:
            with self.subTest(milliseconds):
                text = self.mesh("replay", "test.mesh", "--until", f"{milliseconds}ms", "--output", status=3)
                self.assertIn(f"cut short at {milliseconds / 1000:g}s", text)
                self.assertLessEqual(max(map(float, re.findall(r"^([\d.]+)s ", text, re.M))), milliseconds / 1000)
        self.assertIn("could not read", self.mesh("replay", "test.mesh", "--seed", 1, "--until", "1h", status=1))

    def test_a_standby_can_be_left_out(self):
        self.store("set", nodes=2, cluster='run process "sleep 999" on n2', settings="on n1", expect=RECOVERS)
        self.replay()


class ProbeTests(StoreTest):
    def test_clients_follow_the_leader(self):
        for line in ['leader "test -e /tmp/leads"', 'leader prints "I lead"']:
            elect = 'run "touch /tmp/leads; echo I lead" on'
            fault = f"at 1s {elect} n2\n  at 3s crash leader losing unsynced for 500ms\n  at 4s {elect} n1"
            expect = f"{RECOVERS}\n  leader changes == 1\n  at end: leader is n1\n  at end: one leader"
            self.store("set", nodes=2, cluster=line, settings="on leader", fault=fault, expect=expect)
            asked = {(int(e["time"]), e["node"]) for e in self.events() if e["type"] == "invoke" and e["time"] < 6}
            self.assertEqual(asked, {(1, "n2"), (2, "n2"), (4, "n1"), (5, "n1")})

    def test_leaders_need_their_line(self):
        for options in [
            {"fault": "at 1s crash leader"},
            {"fault": "when leader elected crash n1"},
            {"settings": "on followers"},
            {"expect": "at end: one leader"},
        ]:
            self.store("set", **options)
            self.assertIn("which process leads", self.mesh("check", "test.mesh", status=2))

    def test_self_driven_clients_wait_until_their_node_is_ready(self):
        body = 'ready "test -e up"\nworkload process "echo hello"'
        self.scenario("  " + body, "import time; time.sleep(2); open('up', 'w')")
        self.assertEqual([int(time) for time, host, _ in self.output() if host == "c1"], [2])
        self.scenario("  " + body)
        self.assertIn('c1 never started: the line "ready" is not true of n1', self.replay(3))

    def test_a_missing_program_is_no_bug(self):
        for line in ['run process "no-such-program"', 'setup "/etc/passwd"', 'ready "no-such-program"']:
            self.scenario("  " + line)
            self.assertIn("missing or not executable", self.replay(3))
