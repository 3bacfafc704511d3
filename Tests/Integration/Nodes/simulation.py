"""Runs one plan in the simulator, and returns the operator's journal."""

import compileall
import json
import os
import pathlib
import py_compile
import re
import shutil
import subprocess
import tempfile
from dataclasses import dataclass
from typing import Any

from plan import Plan

ACTIONS = {
    "power": "crash n{host} losing unsynced",
    "blackout": "crash all losing unsynced",
    "kill": "crash n{host}",
    "isolate": "isolate n{host}",
    "halves": "partition halves",
    "loss": "loss 20% on n{host}",
    "resets": 'fault "connections break" on n{host}',
    "freeze": "pause n{host}",
    "disk-full": "disk full on n{host}",
    "failed-fsync": "failed fsync on n{host}",
}

# The operator stops every node when it is done, so the rest of the duration costs nothing.
SCENARIO = """\
scenario "Real nodes, seed {seed}"
format 2
duration 1h

cluster
  nodes {hosts}
  files "{files}"
  spin-limit 120s
  run process "{variables} exec /usr/bin/python3 -S $MESH_FILES/hosts/agent.py"

network
  latency {shortest}us..{latency}ms{limit}

disk
  write 20us..200us  fsync 200us..3ms  torn-writes on

workload process "exec /usr/bin/python3 -S $MESH_FILES/hosts/operate.py $MESH_FILES/plans/{name}"
  clients 1
"""


@dataclass
class Result:
    events: list[dict[str, Any]]
    output: str
    # The simulator's complaint, such as the crash of a node; empty if it has none.
    complaint: str


def prepare(files: pathlib.Path, node: str, old: str | None) -> None:
    """Fills the folder that hosts see as $MESH_FILES. They have a /tmp of their own, so links would not do."""
    shutil.copytree(pathlib.Path(__file__).parent / "hosts", files / "hosts")
    compileall.compile_dir(files / "hosts", quiet=1, invalidation_mode=py_compile.PycInvalidationMode.UNCHECKED_HASH)
    (files / "plans").mkdir()
    shutil.copy(node, files / "mesh")
    if old:
        shutil.copy(old, files / "old-mesh")


def action(fault: dict[str, Any]) -> str:
    return f"{ACTIONS[fault['kind']].format(**fault)} for {round(fault['for'] * 1000)}ms"


def scenario(plan: Plan, files: pathlib.Path, name: str) -> str:
    lines = [f'  at 0s  fault "short transfers" on n{host}\n' for host in plan["short_transfers"]]
    lines += [f"  at {round(fault['at'] * 1000)}ms  {action(fault)}\n" for fault in plan["faults"]]
    details = {
        "variables": "SWIFT_BACKTRACE=enable=no" + (f" MESH_BUG={plan['mutant']}" if plan.get("mutant") else ""),
        "shortest": 200 * plan["latency"],
        "limit": f"  bandwidth {plan['bandwidth']}KiB/s" if plan["bandwidth"] else "",
    }
    text = SCENARIO.format(files=files, name=name, **details, **plan)
    return text + ("\ntimeline\n" + "".join(lines) if lines else "")


def simulate(plan: Plan, simulator: str, files: pathlib.Path) -> Result:
    name = f"{plan['seed']:010}.json"
    (files / "plans" / name).write_text(json.dumps(plan))
    with tempfile.NamedTemporaryFile("w", suffix=".mesh") as file:
        file.write(scenario(plan, files, name))
        file.flush()
        # Hosts inherit some variables, and a run repeats only with the same ones.
        environment = {"PATH": "/usr/bin:/bin", "HOME": "/", "LD_LIBRARY_PATH": os.environ.get("LD_LIBRARY_PATH", "")}
        command = [simulator, "replay", file.name, "--seed", str(plan["seed"]), "--output"]
        done = subprocess.run(command, env=environment, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=False)
    output = done.stdout.decode(errors="replace")
    events = [json.loads(line) for line in re.findall(r"^[\d.]+s c1 \| journal (.*)$", output, re.M)]
    # The scenario has no expectation of its own, so the simulator's best verdict is "unknown", with status 3.
    verdict = [line for line in output.splitlines() if not re.match(r"[\d.]+s \w+ \|", line)]
    return Result(events, output, "" if done.returncode in (0, 3) else "\n".join(verdict) or str(done.returncode))
