"""Searches for one bug with plain `fuzz`, within a limit on processor time."""

import argparse
import dataclasses
import json
import os
import pathlib
import re
import shutil
import signal
import subprocess
import sys
import tempfile

from processor_time import open_counter, seconds_of

# The exit statuses of `mesh fuzz`.
HELD, BROKEN, UNKNOWN, NOT_DETERMINISTIC, INTERRUPTED = 0, 1, 3, 4, 130


@dataclasses.dataclass
class Search:
    seconds: float = 0
    runs: int = 0
    unknown: int = 0
    other_failures: int = 0
    # Some processors cannot hide their random numbers from a program.
    not_repeated: int = 0
    seed: int | None = None

    @property
    def outcome(self) -> str:
        if self.seed is not None:
            return "found"
        return "not found" if self.runs > self.unknown + self.other_failures else "unknown"

    def __str__(self) -> str:
        counts = {"seed": self.seed, "unknown": self.unknown, "other failures": self.other_failures}
        counts["not repeated"] = self.not_repeated
        details = "".join(f", {name} {count}" for name, count in counts.items() if count)
        return f"{self.outcome} in {self.seconds:.0f} s (runs {self.runs}{details})"


def fuzz(campaign_command: list[str], first_seed: int, seconds: float, out: pathlib.Path) -> float:
    """Runs one campaign until it fails or has used the processor time, and returns the time that it has used."""
    command = [*campaign_command, "--seeds", f"{first_seed}+1000000"]
    command += ["--jobs", "1", "--until-failure", "--shrink-budget", "0", "--out", str(out)]
    # In the repository, a campaign would first replay the regressions of the built-in protocols.
    with (out.parent / "output.txt").open("w+") as output:
        campaign = subprocess.Popen(command, cwd=out.parent, stdout=output, stderr=output)
        counter = open_counter(campaign.pid, inherits=True)
        while campaign.poll() is None and seconds_of(counter) < seconds:
            try:
                campaign.wait(timeout=0.5)
            except subprocess.TimeoutExpired:
                continue
        campaign.send_signal(signal.SIGINT)
        if campaign.wait() not in (HELD, BROKEN, UNKNOWN, NOT_DETERMINISTIC, INTERRUPTED):
            output.seek(0)
            raise SystemExit(f"{' '.join(command)} exited with {campaign.returncode}:\n{output.read()}")
    used = seconds_of(counter)
    os.close(counter)
    return used


def shows(bundle: pathlib.Path, cause: list[str]) -> bool:
    files = [*bundle.glob("*.txt"), *bundle.glob("*.log")]
    text = "".join(file.read_text(errors="replace") for file in files)
    return all(re.search(pattern, text) for pattern in cause)


def search(label: str, command: list[str], cause: list[str], options: argparse.Namespace) -> Search:
    """Runs a `fuzz` command until the bundle of a failure has each pattern of the cause, or the time is used."""
    result, seed = Search(), options.seed
    while result.seed is None and result.seconds < options.seconds:
        with tempfile.TemporaryDirectory() as folder:
            out = pathlib.Path(folder, "out")
            result.seconds += fuzz(command, seed, options.seconds - result.seconds, out)
            document = json.loads((out / "campaign.json").read_text())
            record = document["campaign"]
            result.not_repeated += len(document["leaks"])
            result.runs += record["runs"] + record["futures"]
            result.unknown += record["undecided"]
            seed += record["runs"]
            for failure in record["failures"]:
                bundle = out / failure["capsule"]["folder"]
                if shows(bundle, cause):
                    result.seed = int(failure["seed"])
                else:
                    result.other_failures += 1
                if options.out:
                    name = "found" if result.seed is not None else f"other-{failure['seed']}"
                    shutil.copytree(bundle, options.out / label / name, dirs_exist_ok=True)
        print(f"{label}: {result}", file=sys.stderr)
    return result


def add_search_options(parser: argparse.ArgumentParser, seconds: int) -> None:
    parser.add_argument("--seconds", type=float, default=seconds, help="processor time each (default: %(default)s)")
    parser.add_argument("--seed", type=int, default=1, help="the first seed")
    parser.add_argument("--jobs", type=int, default=os.cpu_count(), help="the number of searches at a time")
    parser.add_argument("--out", type=pathlib.Path, help="keep the failure bundles in this folder")
