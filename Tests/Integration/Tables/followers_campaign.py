"""Runs a database with one writer through generated faults and hand-overs, and reports the runs that lose a commit."""

import json
import pathlib
import random
import re
import subprocess
import sys
import tempfile
from functools import partial

import runner
from tables_campaign import ENVIRONMENT, FAULTS, PREEMPTIONS, prepare

APPLICATION = "/usr/bin/python3 -S $MESH_FILES/ledger.py"
# The seconds at which the faults and the writes end. The rest outlasts a hand-over that waits for its writer.
CALM, STOP, AUDIT = 18, 20, 32


def scenario(seed, files):
    """Returns the scenario of a seed, its number of hosts, and whether hand-overs may be forced."""
    rng = random.Random(seed)
    hosts, forces = [f"n{number}" for number in range(1, rng.choice([2, 3]) + 1)], seed % 2 == 0
    timeline, time = [], 2000
    while (time := time + rng.randint(300, 2500)) + (length := rng.choice([300, 1000, 7000])) < CALM * 1000:
        timeline.append(f"at {time}ms  {rng.choice(FAULTS).format(host=rng.choice(hosts), length=length)}")
        time += length
    timeline += [f'at {STOP}s  run "touch /tmp/stop" on {host}' for host in hosts]
    timeline += [f'at {AUDIT}s  run "{APPLICATION} audit" on {host}' for host in hosts]
    attach = "$MESH_FILES/mesh-attach node app.db --name app"
    create = f"[ $MESH_HOST != n1 ] || {APPLICATION} create"
    lines = [
        f'scenario "One writer, seed {seed}"\nformat 2\nduration {AUDIT + 2}s\n\ncluster',
        f'nodes {len(hosts)}\n  files "{files}"',
        f'setup "umask 077; cp -r $MESH_FILES/{len(hosts)}/$MESH_HOST node; {create}"',
        'date "2020-09-13T12:26:40Z"',
        f'run process "$MESH_FILES/mesh node run node & {attach} & {APPLICATION} run {"force" * forces} && wait"',
    ]
    text = "\n  ".join(lines) + "\n\ndisk\n  torn-writes on\n\ntimeline\n  " + "\n  ".join(timeline) + "\n"
    return text, len(hosts), forces


def judge(events, hosts, forces):
    """Returns the violations in the journals of all hosts."""
    audits = [event for event in events if event["event"] == "audit"]
    committed = {event["value"] for event in events if event["event"] == "committed"}
    if len(audits) != hosts or not committed:
        return ["untested: a host was not audited, or nothing was committed"]
    files = [content for audit in audits for path, content in audit["contents"].items() if forces or path == "app.db"]
    refusals = {event["text"] for event in events if event["event"] == "refused"}
    checks = {
        "torn: a reader has seen no whole commit": all(event.get("is_whole", True) for event in events),
        "damaged: a file has no whole commit": all(is_whole for _, is_whole in files),
        "diverged: the files differ": len({tuple(audit["contents"]["app.db"][0]) for audit in audits}) == 1,
        "lost: a commit is in no file": committed <= {value for values, _ in files for value in values},
        "roles: there is not one writer": sum(audit["status"]["role"] == "writer" for audit in audits) == 1,
        f"refused: {sorted(refusals)}": refusals <= {"attempt to write a readonly database"},
    }
    return [text for text, holds in checks.items() if not holds]


def run(seed, files, preempts):
    text, hosts, forces = scenario(seed, files)
    with tempfile.NamedTemporaryFile("w", suffix=".mesh") as file:
        print(text := text + PREEMPTIONS * preempts, file=file, flush=True)
        command = [str(files / "mesh"), "replay", file.name, "--seed", str(seed), "--output"]
        done = subprocess.run(command, env=ENVIRONMENT, capture_output=True, text=True, errors="replace", check=False)
    events = [json.loads(line) for line in re.findall(r"^[\d.]+s n\d \| .*?journal (\{.*\})$", done.stdout, re.M)]
    found = judge(events, hosts, forces)
    # The scenario has no expectation of its own, so the simulator's best verdict is "unknown", with status 3.
    found += [] if done.returncode in (0, 3) else [f"crash: the simulator has ended with {done.returncode}"]
    found += ["crash: a program has failed"] if re.search("Traceback|Fatal error", done.stdout) else []
    counts = {
        "commits": sum(event["event"] == "committed" for event in events),
        "hand-overs": done.stdout.count("this is the writer now"),
    }
    return runner.Outcome(found, counts=counts, files={f"one-writer-{seed}.log": text + done.stdout + done.stderr})


def main():
    parser = runner.parser("Tables", __doc__, sample="1..4")
    parser.prog += " --one-writer"
    parser.add_argument("--build", type=pathlib.Path, required=True, help="the folder with mesh and mesh-attach")
    parser.add_argument("--preempt", action="store_true", help="also preempt threads between their system calls")
    options = parser.parse_args()
    with tempfile.TemporaryDirectory() as folder, tempfile.TemporaryDirectory() as no_packages:
        prepare(pathlib.Path(folder), options.build, pathlib.Path(no_packages))
        test = partial(run, files=pathlib.Path(folder), preempts=options.preempt)
        return runner.run(test, options, needs=["hand-overs"])


if __name__ == "__main__":
    sys.exit(main())
