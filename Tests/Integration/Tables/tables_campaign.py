"""Runs attached databases through generated faults, and reports the runs that the oracle rejects."""

import compileall
import json
import os
import pathlib
import py_compile
import random
import re
import shutil
import subprocess
import sys
import tempfile
from functools import partial

import runner
from tables_oracle import judge

FAULTS = [
    "crash {host} losing unsynced for {length}ms",
    "crash all losing unsynced for {length}ms",
    "crash {host} for {length}ms",
    "isolate {host} for {length}ms",
    "pause {host} for {length}ms",
    "clock {host} jump 10min",
]
LIBRARIES = ["sqlite3", "django", "peewee"]
PREEMPTIONS = '  at 0s  fault "preempted threads" on all\n'
ENVIRONMENT = {"PATH": "/usr/bin:/bin", "HOME": "/", "LD_LIBRARY_PATH": os.environ.get("LD_LIBRARY_PATH", "")}
APPLICATION = "/usr/bin/python3 -S $MESH_FILES/application.py"
ATTACH = "$MESH_FILES/mesh attach node app.db --name app --tables customers,orders,pages --counters pages.hits"
# The seconds at which the faults and the writes end. The rest lets the other holders of a restored file's batches
# send them, which they do after 10 s.
CALM, STOP, AUDIT = 14, 16, 45
# The counts of the oracle that the summary shows.
TOTALS = {"checked": "checked writes", "refused": "writes that SQLite refused"}


def scenario(seed: int, files: pathlib.Path) -> tuple[str, int]:
    """Returns the scenario of a seed, and its number of hosts."""
    rng = random.Random(seed)
    hosts = [f"n{number}" for number in range(1, rng.choice([2, 3]) + 1)]
    options = LIBRARIES[seed % len(LIBRARIES)] + rng.choice(["", " delete"]) + rng.choice(["", " backup restore"])
    timeline, time = [], 2000
    while (time := time + rng.randint(300, 3000)) + (length := rng.choice([300, 1000, 3000])) < CALM * 1000:
        fault = rng.choice(FAULTS).format(host=rng.choice(hosts), length=length)
        timeline.append(f"at {time}ms  {fault}")
        time += length
        timeline += [f"at {time}ms  {fault.replace('jump ', 'jump -')}"] if "clock" in fault else []
    # A careless script deletes the files beside the database before each start.
    cleaning = "rm -f app.db-mesh*; " if rng.random() < 0.25 else ""
    timeline += [f'at {STOP}s  run "touch /tmp/stop" on {host}' for host in hosts]
    timeline += [f'at {AUDIT}s  run "{APPLICATION} audit" on {host}' for host in hosts]
    lines = [
        f'scenario "Attached databases, seed {seed}"\nformat 2\nduration {AUDIT + 2}s\n\ncluster',
        f'nodes {len(hosts)}\n  files "{files}"',
        f'setup "umask 077; cp -r $MESH_FILES/{len(hosts)}/$MESH_HOST node && {APPLICATION} create {options}"',
        'date "2020-09-13T12:26:40Z"',
        f'run process "{cleaning}$MESH_FILES/mesh node run node & {ATTACH} & {APPLICATION} run {options} && wait"',
    ]
    return "\n  ".join(lines) + "\n\ndisk\n  torn-writes on\n\ntimeline\n  " + "\n  ".join(timeline) + "\n", len(hosts)


def prepare(files: pathlib.Path, build: pathlib.Path, packages: pathlib.Path) -> None:
    """Fills the folder that hosts see as $MESH_FILES with the programs, and with a cluster of each size."""
    for path in (build / "mesh", build / "mesh-attach", *pathlib.Path(__file__).parent.glob("hosts/*.py")):
        shutil.copy(path, files)
    unused = ("contrib", "LC_MESSAGES", "pip", "setuptools", "sqlalchemy", "alembic", "mako")
    # Those of Optuna, and the add-ons of Django.
    unused += ("numpy*", "optuna", "yaml", "tqdm", "mptt", "taggit")
    shutil.copytree(packages, files / "packages", ignore=shutil.ignore_patterns(*unused))
    compileall.compile_dir(files, quiet=2, invalidation_mode=py_compile.PycInvalidationMode.UNCHECKED_HASH)
    for size in (2, 3):
        (folder := files / str(size)).mkdir()
        names = [f"n{number}" for number in range(1, size + 1)]
        # A virtual host makes the same keys each time, so that a seed repeats its run.
        command = [str(build / "mesh"), "run", "--in-place", "--date", "2020-09-13T12:26:40Z", "--"]
        command += [str(build / "mesh"), "init", *names]
        subprocess.run(command, cwd=folder, env=ENVIRONMENT, check=True, stdout=subprocess.DEVNULL)
        texts = [(folder / name / "settings").read_text() for name in names]
        addresses = [re.findall(r"^listen (\S+)", text, re.M)[0] for text in texts]
        for name, text in zip(names, texts, strict=True):
            for number, address in enumerate(addresses, 1):
                text = text.replace(address, f"10.0.0.{number}:7000")
            (folder / name / "settings").write_text(re.sub(r"^http .*\n", "", text, flags=re.M))


def run(seed: int, files: pathlib.Path, preempts: bool) -> runner.Outcome:
    text, hosts = scenario(seed, files)
    with tempfile.NamedTemporaryFile("w", suffix=".mesh") as file:
        print(text := text + PREEMPTIONS * preempts, file=file, flush=True)
        command = [str(files / "mesh"), "replay", file.name, "--seed", str(seed), "--output"]
        done = subprocess.run(command, env=ENVIRONMENT, capture_output=True, text=True, errors="replace", check=False)
    lines = re.findall(r"^[\d.]+s (n\d) \| .*?journal (\{.*\})$", done.stdout, re.M)
    found, counts = judge([json.loads(line) | {"host": host} for host, line in lines], hosts)
    # The scenario has no expectation of its own, so the simulator's best verdict is "unknown", with status 3.
    found += [] if done.returncode in (0, 3) else [f"crash: the simulator has ended with {done.returncode}"]
    totals = {title: counts[name] for name, title in TOTALS.items()}
    return runner.Outcome(found[:4], counts=totals, files={f"{seed}.log": text + done.stdout + done.stderr})


def main() -> int:
    parser = runner.parser("Tables", __doc__, sample="1..3")
    parser.add_argument("--build", type=pathlib.Path, required=True, help="the folder with mesh and mesh-attach")
    parser.add_argument("--packages", type=pathlib.Path, required=True, help="the folder with Django and peewee")
    parser.add_argument("--preempt", action="store_true", help="also preempt threads between their system calls")
    options = parser.parse_args()
    with tempfile.TemporaryDirectory() as folder:
        prepare(pathlib.Path(folder), options.build, options.packages)
        return runner.run(partial(run, files=pathlib.Path(folder), preempts=options.preempt), options)


if __name__ == "__main__":
    sys.exit(main())
