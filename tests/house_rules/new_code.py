"""New code: the lines that were added or changed since the last release, committed or not.

A move makes no code new. Neither do the #include lines and the include guards that it changes.
"""

import difflib
import re
import subprocess
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
LAST_RELEASE = "8d991679"  # 0.3.0. Each release moves this on.

Lines = dict[str, set[int]]  # Line numbers, from 1, by path.
# An #include, a line of an include guard, or an empty line.
FRAMING = re.compile(r"(#include .*|(#ifndef|#define|#endif +//) \w+_H_)?")


def git(root: Path, *arguments: str) -> str:
    done = subprocess.run(["git", "-C", root, "-c", "core.quotePath=false", *arguments],
                          check=False, capture_output=True, text=True, errors="replace")
    if done.returncode != 0:
        sys.exit(f"git {arguments[0]} failed: {done.stderr.strip()}")
    return done.stdout


def all_lines(root: Path, path: str) -> set[int]:
    return set(range(1, (root / path).read_text().count("\n") + 2))


def code_of(text: str) -> tuple[str, ...]:
    """The lines that a move leaves alone. It may change a path in a comment, too."""
    return tuple(line for line in text.split("\n")
                 if not FRAMING.fullmatch(line) and not line.lstrip().startswith("//"))


def diff(root: Path, since: str, patterns: list[str], *options: str) -> str:
    # By default, git stops looking for renames when many files have moved.
    return git(root, "diff", "--find-renames", "-l0", "--no-color", "--no-ext-diff", *options,
               since, "--", *patterns)


def untracked(root: Path, patterns: list[str]) -> list[str]:
    return git(root, "ls-files", "--others", "--exclude-standard", "--", *patterns).splitlines()


def find_moves(root: Path, since: str,
               patterns: list[str]) -> tuple[dict[str, str], dict[str, str]]:
    """New paths by old path: the renames that git finds, and those that it misses. It misses an
    untracked file, and a short one that consists mostly of its includes and its guard."""
    changes = [line.split("\t")
               for line in diff(root, since, patterns, "--name-status").splitlines()]
    found = {paths[0]: paths[1] for status, *paths in changes if status.startswith("R")}
    gone = {code_of(git(root, "show", f"{since}:{paths[0]}")): paths[0]
            for status, *paths in changes if status == "D"}
    added = [paths[0] for status, *paths in changes if status == "A"] + untracked(root, patterns)
    missed = {gone[code]: path for path in added
              if (code := code_of((root / path).read_text())) in gone}
    return found, missed


def moves(root: Path, since: str, patterns: list[str]) -> dict[str, str]:
    """The new path of each file that has moved, by its old path."""
    found, missed = find_moves(root, since, patterns)
    return found | missed


def changed_lines(old: str, new: str) -> set[int]:
    matcher = difflib.SequenceMatcher(None, old.split("\n"), new.split("\n"), autojunk=False)
    return {index + 1 for kind, _, _, start, end in matcher.get_opcodes() if kind != "equal"
            for index in range(start, end)}


def new_lines(root: Path, since: str, patterns: list[str]) -> Lines:
    """The new lines of the files that match. A moved file has only its changed lines."""
    lines = {path: all_lines(root, path) for path in untracked(root, patterns)}
    changes = diff(root, since, patterns, "--unified=0", "--diff-filter=d", "--no-prefix")
    for section in re.split(r"^diff --git ", changes, flags=re.MULTILINE):
        path = re.search(r"^\+\+\+ (.*)", section, re.MULTILINE)
        for first, count in re.findall(r"^@@ \S+ \+(\d+)(?:,(\d+))? @@", section, re.MULTILINE):
            if path and count != "0":
                added = range(int(first), int(first) + int(count or 1))
                lines.setdefault(path[1], set()).update(added)
    for old, new in find_moves(root, since, patterns)[1].items():
        lines[new] = changed_lines(git(root, "show", f"{since}:{old}"), (root / new).read_text())

    def only_framing(path: str) -> bool:
        text = (root / path).read_text().split("\n")
        return all(FRAMING.fullmatch(text[number - 1]) for number in lines[path])

    return {path: numbers for path, numbers in lines.items() if not only_framing(path)}
