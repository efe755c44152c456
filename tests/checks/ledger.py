"""The ledger, tests/checked.txt, and what has changed since its commits. See README.md."""

import hashlib
import os
import re
import subprocess
import sys
from collections.abc import Iterable
from dataclasses import dataclass
from functools import cache
from pathlib import Path
from typing import NoReturn

ROOT = Path(__file__).resolve().parents[2]
LEDGER = "tests/checked.txt"
PROFILE = ("cmake/release.profdata", "cmake/hot_sources.txt")
HEADING = """\
# Each deep check, the commit on which it last passed, and its seconds. A check that has failed
# since then keeps the seed of that run. scripts/check writes this file; see tests/checks/README.md.
"""
LINE = re.compile(r"(\S+) (-|[0-9a-f]{7,40}) (-|\d+)(?: caught (\d+))?(?: failed (\d+))?")
# Moving a file changes such lines, in that file and in others.
FOLLOWS_A_MOVE = r"^#(include|(ifndef|define|endif) .*_H_$)"


class Refused(Exception):
    """The work cannot go on. The argument is a sentence for the user."""


def leave(script: str, sentence: object, status: int = 1) -> NoReturn:
    print(f"{script}: {sentence}", file=sys.stderr)
    sys.exit(status)


@dataclass(frozen=True)
class Line:
    commit: str | None = None
    seconds: int | None = None
    failed_seed: int | None = None
    catching_seed: int | None = None  # A planted bug tries this seed first.

    def __str__(self) -> str:
        failed = "" if self.failed_seed is None else f" failed {self.failed_seed}"
        caught = "" if self.catching_seed is None else f" caught {self.catching_seed}"
        return f"{self.commit or '-'} {self.seconds or '-'}{caught}{failed}"


def read_ledger() -> dict[str, Line]:
    lines = {}
    for number, text in enumerate((ROOT / LEDGER).read_text().splitlines(), 1):
        if found := LINE.fullmatch(text):
            name, commit, *numbers = (None if one == "-" else one for one in found.groups())
            seconds, caught, failed = (int(one) if one else None for one in numbers)
            lines[str(name)] = Line(commit, seconds, failed, caught)
        elif text and not text.startswith("#"):
            raise Refused(f"line {number} of {LEDGER} is not 'NAME COMMIT SECONDS'.")
    return lines


def write_ledger(lines: dict[str, Line]) -> None:
    """Replaces the file in one step."""
    new = ROOT / f"{LEDGER}.new"
    new.write_text(HEADING + "".join(f"{name} {lines[name]}\n" for name in sorted(lines)))
    new.replace(ROOT / LEDGER)


def git(*arguments: str) -> str:
    done = subprocess.run(["git", "-C", ROOT, *arguments], capture_output=True, text=True,
                          errors="replace", check=False, start_new_session=True,
                          env={**os.environ, "GIT_OPTIONAL_LOCKS": "0"})
    if done.returncode != 0:
        raise Refused(f"git {arguments[0]} failed: {done.stderr.strip().rstrip('.')}.")
    return done.stdout


def paths_from_git(command: str, *arguments: str) -> set[str]:
    return set(git(command, "-z", *arguments).split("\0")) - {""}


def is_record(path: str) -> bool:
    """Whether checks or a release write the file. No check depends on these."""
    return path.startswith(LEDGER) or path in PROFILE


def is_code(path: str) -> bool:
    return not is_record(path) and not path.endswith(".md")


def lies_in(path: str, folders: Iterable[str]) -> bool:
    """A folder may also be a file, and "." is everything."""
    return any(folder in (".", path) or path.startswith(folder + "/") for folder in folders)


class History:
    """Compares commits with the one that is checked out when this object is made."""

    def __init__(self) -> None:
        self.head = git("rev-parse", "HEAD").strip()
        self.differing = cache(self._differing)
        self.changed_lines = cache(self._changed_lines)

    def uncommitted(self) -> set[str]:
        return (paths_from_git("diff", "--name-only", "--no-renames", self.head, "--")
                | paths_from_git("ls-files", "--others", "--exclude-standard"))

    def seed(self) -> int:
        """It follows from the code, so a commit of the ledger or of a page keeps it."""
        entries = sorted(paths_from_git("ls-tree", "-r", self.head))
        code = "".join(entry for entry in entries if is_code(entry.partition("\t")[2]))
        # Campaigns by hand take the seeds below a million.
        return 1_000_000 + int(hashlib.sha256(code.encode()).hexdigest()[:7], 16)

    def _differing(self, commit: str | None) -> set[str] | None:
        """Returns None unless the commit is in this history."""
        if commit is None:
            return None
        try:
            git("merge-base", "--is-ancestor", commit, self.head)
        except Refused:
            return None
        return paths_from_git("diff", "--name-only", "--no-renames", commit, self.head, "--")

    def _changed_lines(self, commit: str) -> dict[str, int]:
        """By today's paths. A moved file has only the lines that were edited."""
        listed = git("diff", "-z", "--numstat", "--find-renames", "-l0", "-I", FOLLOWS_A_MOVE,
                     commit, self.head, "--")
        entries = re.findall(r"([\d-]+)\t([\d-]+)\t(?:\0[^\0]*\0)?([^\0]+)\0", listed)
        return {path: 1 if added == "-" else int(added) + int(removed)
                for added, removed, path in entries}
