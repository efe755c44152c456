"""Checks that sources compile by themselves, because a unity file can hide a missing include.

Since the last release, a source can have lost an include in two ways: it has changed, or a header
no longer brings it another header. Only these sources are checked, unless --all is given.
"""

import argparse
import os
import re
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from new_code import LAST_RELEASE, ROOT, git
from tidy import Flags, compile_flags

Includes = dict[str, set[str]]  # The project's headers that each file names.


def read_includes(root: Path, *where: str) -> Includes:
    includes: Includes = {}
    found = git(root, "grep", "--no-color", "-e", '^#include "', *where, "--", "*.cc", "*.h")
    for path, header in re.findall(r'([^:\n]+):#include "(.*?)"', found):
        includes.setdefault(path, set()).add(header)
    return includes


def reached(path: str, includes: Includes) -> set[str]:
    seen: set[str] = set()
    waiting = [path]
    while waiting:
        new = includes.get(waiting.pop(), set()) - seen
        seen |= new
        waiting += new
    return seen


def suspects(root: Path, since: str, sources: list[str]) -> list[str]:
    """The sources that may have lost an include. Those that changed last come first."""
    changed = (git(root, "ls-files", "--others", "--exclude-standard")
               + git(root, "diff", "--name-only", "HEAD")
               + git(root, "log", "--name-only", "--format=", f"{since}..HEAD")).splitlines()
    before, now = read_includes(root, since), read_includes(root, "--untracked")
    deprived = [path for path in sources if reached(path, before) - reached(path, now)]
    known = set(sources)
    return list(dict.fromkeys(deprived + [path for path in changed if path in known]))


def errors_of(root: Path, build: Path, path: str, flags: Flags) -> str:
    done = subprocess.run(["clang++-19", *flags, "-fsyntax-only", "-ferror-limit=3", root / path],
                          cwd=build, check=False, capture_output=True, text=True)
    return f"{path} does not compile by itself:\n{done.stderr}" if done.returncode else ""


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", type=Path)
    parser.add_argument("--since", default=LAST_RELEASE)
    parser.add_argument("--all", action="store_true", help="check every source")
    parser.add_argument("--most", type=int, help="check at most this many sources")
    parser.add_argument("--part", default="1/1", help="2/3 checks the second of three parts")
    options = parser.parse_args()
    known = compile_flags(ROOT, options.build.resolve())
    sources = sorted(path for path in known if not path.startswith("build/"))
    wanted = sources if options.all else suspects(ROOT, options.since, sources)
    part, parts = map(int, options.part.split("/"))
    chosen = wanted[part - 1::parts][:options.most]
    with ThreadPoolExecutor(len(os.sched_getaffinity(0))) as pool:
        told = pool.map(lambda path: errors_of(ROOT, options.build, path, known[path][1]), chosen)
        errors = list(filter(None, told))
    print(*errors, f"{len(chosen)} of {len(wanted)} sources were compiled by themselves, and "
          f"{len(errors)} failed.", sep="\n")
    return 1 if errors else 0


if __name__ == "__main__":
    sys.exit(main())
