"""New code: the lines that were added or changed since the last release, committed or not."""

import re
import subprocess
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
LAST_RELEASE = "8d991679"  # 0.3.0. Each release moves this on.

Lines = dict[str, set[int]]  # Line numbers, from 1, by path.


def git(root: Path, *arguments: str) -> str:
    done = subprocess.run(["git", "-C", root, "-c", "core.quotePath=false", *arguments],
                          check=False, capture_output=True, text=True, errors="replace")
    if done.returncode != 0:
        sys.exit(f"git {arguments[0]} failed: {done.stderr.strip()}")
    return done.stdout


def all_lines(root: Path, path: str) -> set[int]:
    return set(range(1, (root / path).read_text().count("\n") + 2))


def new_lines(root: Path, since: str, patterns: list[str]) -> Lines:
    """The new lines of the files that match. A renamed file has only its changed lines."""
    untracked = git(root, "ls-files", "--others", "--exclude-standard", "--", *patterns)
    lines = {path: all_lines(root, path) for path in untracked.splitlines()}
    diff = git(root, "diff", "--unified=0", "--find-renames", "--diff-filter=d", "--no-color",
               "--no-ext-diff", "--no-prefix", since, "--", *patterns)
    for section in re.split(r"^diff --git ", diff, flags=re.MULTILINE):
        path = re.search(r"^\+\+\+ (.*)", section, re.MULTILINE)
        for first, count in re.findall(r"^@@ \S+ \+(\d+)(?:,(\d+))? @@", section, re.MULTILINE):
            if path and count != "0":
                added = range(int(first), int(first) + int(count or 1))
                lines.setdefault(path[1], set()).update(added)
    return lines
