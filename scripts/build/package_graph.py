"""Reads the targets of Package.swift, and finds the object files that SwiftPM has built for them."""

import dataclasses
import json
import pathlib
import subprocess
from collections.abc import Iterable

ROOT = pathlib.Path(__file__).resolve().parents[2]


@dataclasses.dataclass(frozen=True)
class Target:
    name: str
    #: "regular", "executable", "test" or "system".
    kind: str
    folder: pathlib.Path
    dependencies: list[str]
    linker_flags: list[str]

    @property
    def module(self) -> str:
        return self.name.replace("-", "_")

    @property
    def is_swift(self) -> bool:
        return any(self.folder.rglob("*.swift"))

    def objects(self, build: pathlib.Path) -> list[pathlib.Path]:
        """The objects in a folder such as .build/debug, without those of deleted sources."""
        folder = build / f"{self.module}.build"
        if not self.is_swift:
            return [folder / f"{source.name}.o" for source in sorted(self.folder.glob("*.c"))]
        outputs = json.loads((folder / "output-file-map.json").read_text())
        return [pathlib.Path(files["object"]) for source, files in sorted(outputs.items()) if source]


def output(*command: str | pathlib.Path) -> str:
    return subprocess.run(command, cwd=ROOT, check=True, stdout=subprocess.PIPE, text=True).stdout


def read_targets() -> dict[str, Target]:
    targets = {}
    for entry in json.loads(output("swift", "package", "dump-package"))["targets"]:
        name = entry["name"]
        default = f"Tests/{name}" if entry["type"] == "test" else f"Sources/{name}"
        linker = [setting["kind"] for setting in entry["settings"] if setting["tool"] == "linker"]
        targets[name] = Target(
            name,
            entry["type"],
            ROOT / entry.get("path", default),
            [dependency["byName"][0] for dependency in entry["dependencies"]],
            [flag for kind in linker for flag in kind.get("unsafeFlags", {}).get("_0", [])],
        )
    return targets


def closure(names: Iterable[str], targets: dict[str, Target], *, enters_executables: bool = True) -> list[Target]:
    """These targets and everything that they depend on, optionally without what only executables need."""
    found: dict[str, Target] = {}
    pending = list(names)
    while pending:
        target = targets[pending.pop()]
        if target.name not in found:
            found[target.name] = target
            if enters_executables or target.kind != "executable":
                pending += target.dependencies
    return sorted(found.values(), key=lambda target: target.name)
