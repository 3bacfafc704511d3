"""Breaks a correct store for one random node, key, client, kind of operation or period; no front end may pass it.

MESH_BROKEN_STORES sets the number of rounds; three of them break each scope in each manner.
"""

import json
import os
import random
import shutil
import subprocess

from programs.broken_store import manner_for
from support import HERE, IS_LONG, MESH, MeshTest

ROUNDS = int(os.environ.get("MESH_BROKEN_STORES", 9 if IS_LONG else 1))
SCOPES = ("node", "key", "client", "kind", "period")
MANNERS = ("ignores", "refuses", "loses")


class BrokenStoreTests(MeshTest):
    def check(self, prepare, scopes=SCOPES, latest=4.0):
        """`prepare` takes a flaw and a source of randomness, and returns the arguments of mesh."""
        shutil.copy(HERE / "programs/broken_store.py", self.folder)
        chance = random.Random(self.id())
        offset = chance.randrange(3)
        for turn in range(ROUNDS):
            for number, scope in enumerate(("none", *scopes)):
                manner = MANNERS[(offset + turn + number) % 3]
                which = chance.randrange(3) if scope != "kind" else int(manner == "loses" or chance.random() < 0.5)
                flaw = f"{scope} {which} {manner} {chance.uniform(0.7, 1) * latest:.2f}"
                with self.subTest(flaw):
                    command = [MESH, *prepare(flaw, chance)]
                    result = subprocess.run(command, cwd=self.folder, capture_output=True, text=True, check=False)
                    expected = [0] if scope == "none" else [1] if manner == "loses" else [1, 3]
                    self.assertIn(result.returncode, expected, (result.stdout + result.stderr)[:3000])

    def replay(self, cluster, workload, chance):
        fault = chance.choice(["pause n1", "pause n2", "pause n3"])
        self.write(
            "test.mesh",
            f"""
            scenario "A store"
            format 2
            duration 8s
            cluster nodes 3  {cluster}
            workload {workload}
            timeline at 7s {fault} for 900ms
            expect
              always linearizable
              always cluster-recovers
            """,
        )
        return "replay", "test.mesh", "--seed", str(chance.randrange(1, 1000))

    def test_a_stepped_program(self):
        run = 'run program "python3 -S broken_store.py stepped {}"'
        self.check(lambda flaw, chance: self.replay(run.format(flaw), "kv clients 3 keys 5 rate 50/s", chance))

    def test_a_program_for_maelstrom_in_a_scenario(self):
        run = 'run program "python3 -S broken_store.py maelstrom {}"'
        scopes = [scope for scope in SCOPES if scope != "client"]
        self.check(lambda flaw, chance: self.replay(run.format(flaw), "kv clients 3 keys 5 rate 50/s", chance), scopes)

    def test_mesh_test(self):
        def prepare(flaw, _):
            self.write("node", f"#!/bin/sh\nexec python3 -S {self.folder}/broken_store.py maelstrom {flaw}\n")
            (self.folder / "node").chmod(0o755)
            sizes = ["--node-count", "3", "--concurrency", "6", "--rate", "100", "--time-limit", "3"]
            return "test", "-w", "lin-kv", "--bin", "./node", *sizes

        self.check(prepare, latest=1.5)

    def test_processes_with_clients_of_their_own(self):
        run = 'run process "python3 -S $MESH_FILES/broken_store.py server {}"'
        workload = 'process "python3 -S $MESH_FILES/broken_store.py client" clients 3 from 100ms'
        self.check(lambda flaw, chance: self.replay(run.format(flaw), workload, chance))

    def test_processes_whose_clients_mesh_drives(self):
        run = 'run process "python3 -S $MESH_FILES/broken_store.py server {}"'
        workload = 'register adapter "python3 -S $MESH_FILES/broken_store.py adapter" keys 3 rate 30/s from 100ms'
        self.check(lambda flaw, chance: self.replay(run.format(flaw), workload, chance))

    def test_a_store_that_is_wrong_only_in_its_swaps(self):
        source = (HERE / "programs/broken_store.py").read_text()
        workload = 'register adapter "python3 -S $MESH_FILES/broken_store.py adapter" rate 30/s from 100ms'
        changes = {
            "data.get(key) != value[0]": "(data.get(key) != value[0] or 2 < time.time() - 1.6e9 < 5)",
            "manner = manner_for": 'manner = "refuses" if request["f"] == "cas" and node == 1 else manner_for',
        }
        for old, new in changes.items():
            with self.subTest(new):
                self.write("broken_store.py", source.replace(old, new))
                run = 'run process "python3 -S $MESH_FILES/broken_store.py server none 0 ignores 0"'
                text = self.mesh(*self.replay(run, workload, random.Random(1)), status=1)
                self.assertRegex(text, "not-linearizable|could not cas k. at n2")

    def test_a_recorded_history_that_must_show_progress(self):
        def prepare(flaw, chance):
            lines, data = [], {}
            for number in range(1, 800):
                node, key, client, is_write = *chance.choices(range(3), k=3), chance.random() < 0.5
                manner = manner_for(flaw.split(), number / 100, node, key, client, is_write)
                line = {"process": number, "client": client, "node": node, "key": key, "f": ("read", "write")[is_write]}
                lines.append({**line, "type": "invoke", "value": number if is_write else None})
                if is_write and manner is None:
                    data[key] = number
                outcome = {"ignores": "info", "refuses": "fail"}.get(manner, "ok")
                lines.append({**line, "type": outcome, "value": number if is_write else data.get(key)})
            self.write("history.jsonl", "\n".join(map(json.dumps, lines)))
            # Without the option, only consistency counts.
            self.mesh("history", "check", "history.jsonl", status=int("loses" in flaw and "none" not in flaw))
            return "history", "check", "history.jsonl", "--require-progress"

        self.check(prepare)
