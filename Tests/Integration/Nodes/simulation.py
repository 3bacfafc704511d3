"""Runs one plan in the simulator, and returns the operator's journal."""

import compileall
import itertools
import json
import os
import pathlib
import py_compile
import re
import shutil
import subprocess
from dataclasses import dataclass
from typing import Any

from plan import Plan

# The oracle relies on faults that neither overlap nor lose synced data. Offers add faults that would be rare.
FAULT_MODEL = """
fault-model
  survives kills, power-failures, pauses, partitions, loss, broken-connections, disks
  offer crash all losing unsynced
  offer disk full on random 1 of n1..n{size}
  offer failed fsync on random 1 of n1..n{size}
  rounds {rounds}  faults-per-round 1  from 2.5s  until {until}s
"""

# The operator stops every node when it is done, so the rest of the duration costs nothing.
SCENARIO = """\
scenario "Real nodes, seed {seed}"
format 2
duration 1h

cluster
  nodes {hosts}
  date "2020-09-13T12:26:40Z"
  files "{files}"
  spin-limit 120s
  run process "{variables} exec /usr/bin/python3 -S $MESH_FILES/hosts/agent.py"

network
  latency {shortest}us..{latency}ms{limit}{links}

disk
  write 20us..200us  fsync 200us..{sync}ms  torn-writes on{space}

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
    for name in ("oracle.py", "reports.py"):
        shutil.copy(pathlib.Path(__file__).parent / name, files / "hosts")
    compileall.compile_dir(files / "hosts", quiet=1, invalidation_mode=py_compile.PycInvalidationMode.UNCHECKED_HASH)
    (files / "plans").mkdir()
    shutil.copy(node, files / "mesh")
    if old:
        shutil.copy(old, files / "old-mesh")


def peer_links(plan: Plan) -> str:
    """Names each pair, because the link from a node to itself is also that of its clients."""
    conditions = f"latency {500 * plan['peer_latency']}us..{plan['peer_latency']}ms"
    conditions += f" bandwidth {plan['peer_bandwidth']}KiB/s" if plan["peer_bandwidth"] else ""
    pairs = itertools.combinations(range(1, plan["hosts"] + 1), 2)
    return "".join(f"\n  link n{first} <-> n{second} {conditions}" for first, second in pairs)


def scenario(plan: Plan, files: pathlib.Path, name: str) -> str:
    lines = list(plan["timeline"])
    if plan.get("preempts"):
        lines.append('at 0s fault "preempted threads" on all')
    if leap := plan["leap"]:
        lines.append(f"at {leap['at']}s clock all jump +{24 * leap['days']}h")
    if clock := plan["wrong_clock"]:
        lines.append(f"at {clock['at']}s clock n{clock['host']} jump {clock['hours']:+}h")
        lines.append(f"at {clock['at'] + clock['for']:.1f}s clock n{clock['host']} jump {-clock['hours']:+}h")
    details = {
        "variables": "SWIFT_BACKTRACE=enable=no" + (f" MESH_BUG={plan['mutant']}" if plan.get("mutant") else ""),
        "shortest": 200 * plan["latency"],
        "sync": plan.get("longest_sync", 3),
        "limit": f"  bandwidth {plan['bandwidth']}KiB/s" if plan["bandwidth"] else "",
        "links": peer_links(plan) if plan["peer_latency"] else "",
        "space": f"  capacity {plan['capacity']}B" if plan["capacity"] else "",
    }
    text = SCENARIO.format(files=files, name=name, **details, **plan)
    return text + ("\n  ".join(["\ntimeline", *lines]) if lines else "")


def invoke(command: list[str], plan: Plan, files: pathlib.Path, model: str = "") -> tuple[int, str]:
    """Runs a command of the simulator on the scenario of a plan, and returns its status and output."""
    path = files / "plans" / f"{plan['seed']:010}.json"
    path.write_text(json.dumps(plan))
    (file := path.with_suffix(".mesh")).write_text(scenario(plan, files, path.name) + model)
    # Hosts inherit some variables, and a run repeats only with the same ones.
    environment = {"PATH": "/usr/bin:/bin", "HOME": "/", "LD_LIBRARY_PATH": os.environ.get("LD_LIBRARY_PATH", "")}
    command = [*command, str(file), "--seeds" if model else "--seed", str(plan["number"])]
    done = subprocess.run(command, env=environment, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=False)
    return done.returncode, done.stdout.decode(errors="replace")


def timeline(output: str) -> list[str]:
    """Returns the faults of a scenario that the simulator has printed."""
    return [" ".join(line.split()) for line in re.findall(r"^  at \d.*", output, re.M) if "heal" not in line]


def with_faults(plan: Plan, simulator: str, files: pathlib.Path) -> Plan:
    """Adds generated faults. They aim at no points, because the operator must know their times in advance."""
    lines = plan["timeline"]
    if plan["rounds"]:
        command = [simulator, "fuzz", "--effective", "--explore", "once"]
        plain = plan | {"hosts": plan["size"], "preempts": False, "wrong_clock": None}
        status, output = invoke(command, plain, files, FAULT_MODEL.format(**plan))
        if status or len(lines := timeline(output)) != len(plan["timeline"]) + plan["rounds"]:
            raise RuntimeError(f"expected one fault in each round: {output}")
    return plan | {"timeline": lines, "faults": [fault(line) for line in lines if "short transfers" not in line]}


def fault(line: str) -> dict[str, Any]:
    """Returns what the operator knows of a fault; the host is the first that it names, or 0."""
    times = re.findall(r"\b(?:at|for) ([\d.]+)(m?)s\b", line)
    start, length = (float(number) / (1000 if milli else 1) for number, milli in times)
    host = re.search(r"\bn(\d+)", line)
    return {"at": start, "for": length, "host": int(host[1]) if host else 0, "cuts_power": "losing unsynced" in line}


def needed_faults(plan: Plan, rule: str, simulator: str, files: pathlib.Path) -> list[str]:
    """Returns the lines that `mesh shrink` keeps. Its later passes would move faults without telling the operator."""
    # Enough runs to try each block of faults, down to single ones.
    command = [simulator, "shrink", "--budget", str(2 * len(plan["timeline"]) + 2)]
    status, output = invoke(command, plan | {"asserts": rule}, files)
    if status:
        print(f"seed {plan['seed']} keeps all its faults: {output}")
    times = [line.split()[1] for line in (plan["timeline"] if status else timeline(output))]
    return [line for line in plan["timeline"] if line.split()[1] in times]


def simulate(plan: Plan, simulator: str, files: pathlib.Path) -> Result:
    status, output = invoke([simulator, "replay", "--output"], plan, files)
    events = [json.loads(line) for line in re.findall(r"^[\d.]+s c1 \| journal (.*)$", output, re.M)]
    # The scenario has no expectation of its own, so the simulator's best verdict is "unknown", with status 3.
    verdict = [line for line in output.splitlines() if not re.match(r"[\d.]+s \w+ \|", line)]
    return Result(events, output, "" if status in (0, 3) else "\n".join(verdict) or str(status))
