"""The patches of tests/planted, whose README.md describes their fields."""

import os
import re
from dataclasses import dataclass
from functools import cache
from pathlib import Path

from ledger import ROOT

PATCHES = "tests/planted"
SEARCH = ".search"  # Ends the name of the check in which the explorer must find a bug.


@dataclass(frozen=True)
class Bug:
    patch: Path
    fields: dict[str, str]
    files: tuple[str, ...]  # The files that it changes.

    @property
    def name(self) -> str:
        return self.patch.stem

    def checks(self) -> list[str]:
        check = f"planted.{self.name}"
        return [check, check + SEARCH] if "Search" in self.fields else [check]

    def folders(self) -> tuple[str, ...]:
        """The code around the bug, and the code that must catch it."""
        test = self.fields.get("Test")
        catchers = [os.path.dirname(test)] if test else ["simulation", "workload"]
        around = [os.path.dirname(file) for file in self.files]
        return (f"{PATCHES}/{self.patch.name}", *around, *catchers)


def read_bug(patch: Path) -> Bug:
    text = patch.read_text()
    fields = re.findall(r"(?m)^([A-Z][a-z]+): *(.*)", text.partition("\n---")[0])
    return Bug(patch, dict(reversed(fields)), tuple(re.findall(r"(?m)^--- a/(\S+)", text)))


@cache
def all_bugs() -> dict[str, Bug]:
    return {patch.stem: read_bug(patch) for patch in sorted((ROOT / PATCHES).glob("*.patch"))}


def bug_of_check(check: str) -> Bug | None:
    kind, _, name = check.removesuffix(SEARCH).partition(".")
    return all_bugs().get(name) if kind == "planted" else None
