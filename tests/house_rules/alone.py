"""Checks that files compile by themselves, because a unity file can hide a missing include.

Since the last release, a source can have lost an include in two ways: it has changed, or a header
no longer brings it another header. Only these sources are checked. A move of a source or of its
headers is no change. --all checks every source and every header.

The compiler spends most of its time on headers. So files share a precompiled header that holds only
what each of them includes anyway, and that can therefore hide nothing.
"""

import argparse
import os
import re
import subprocess
import sys
import tempfile
from collections import Counter, defaultdict
from collections.abc import Iterator
from concurrent.futures import Future, ThreadPoolExecutor
from dataclasses import dataclass
from functools import cache
from pathlib import Path

from new_code import LAST_RELEASE, ROOT, git, moves, new_lines
from passes import Passes
from tidy import Flags, compile_flags, count_compilers, nearest_source, with_code

Includes = dict[str, set[str]]  # The project's headers that each file names.
WORTH_SHARING = 40_000  # The bytes of headers that a precompiled header must save.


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
    moved = moves(root, since, ["*.cc", "*.h", "*.proto"])
    moved |= {old.replace(".proto", ".pb.h"): new.replace(".proto", ".pb.h")
              for old, new in moved.items() if old.endswith(".proto")}
    before = {moved.get(path, path): {moved.get(header, header) for header in included}
              for path, included in read_includes(root, since).items()}
    now = read_includes(root, "--untracked")
    deprived = [path for path in sources if reached(path, before) - reached(path, now)]
    edited = set(sources) & set(with_code(root, new_lines(root, since, ["*.cc"])))
    return list(dict.fromkeys(deprived + [path for path in changed if path in edited]))


@dataclass(frozen=True, eq=False)
class Step:
    """One run of the compiler. It checks a file, or it precompiles headers for later steps."""

    flags: Flags
    after: "Step | None"  # The step whose precompiled header this one begins with.
    path: str = ""
    headers: frozenset[str] = frozenset()


def plan(files: dict[str, Flags], includes: Includes, folders: list[Path],
         worth: int = WORTH_SHARING) -> list[Step]:
    """The steps that check the files, each after the step that it needs."""
    @cache
    def reach(path: str) -> frozenset[str]:
        return frozenset(reached(path, includes))

    @cache
    def size(header: str) -> int:
        return sum((one / header).stat().st_size for one in folders if (one / header).exists())

    def steps(paths: list[str], held: frozenset[str], last: Step | None) -> Iterator[Step]:
        while paths:
            users = Counter(header for path in paths for header in reach(path) - held)
            saved, best = max((((count - 1) * sum(map(size, (reach(header) | {header}) - held)),
                                header) for header, count in users.items()), default=(0, ""))
            if saved <= worth:
                break
            group = [path for path in paths if best in reach(path)]
            common = frozenset.intersection(*map(reach, group))
            shared = Step(files[group[0]], last, headers=common - held)
            yield shared
            yield from steps(group, common, shared)
            paths = [path for path in paths if best not in reach(path)]
        yield from (Step(files[path], last, path) for path in paths)

    alike: dict[Flags, list[str]] = defaultdict(list)
    for path, flags in files.items():
        alike[flags].append(path)
    return [step for paths in alike.values() for step in steps(paths, frozenset(), None)]


def errors_of(step: Step, root: Path, build: Path, scratch: Path) -> str:
    source = scratch / f"{id(step)}.cc"
    source.write_text("".join(f'#include "{one}"\n' for one in sorted(step.headers or [step.path])))
    command: list[str | Path] = ["clang++-19", *step.flags, "-ferror-limit=3",
                                 "-fno-crash-diagnostics"]
    # The compiler takes the last precompiled header, which loads the others.
    shared = ["-include-pch", f"{scratch}/{id(step.after)}.pch"] if step.after else []
    if step.headers:
        command += ["-fpch-instantiate-templates", "-x", "c++-header", source,
                    "-o", source.with_suffix(".pch")]
    else:  # Some warnings, such as those about unused names, look only at the main file.
        command += ["-fsyntax-only", source if step.path.endswith(".h") else root / step.path]
    done = subprocess.run([*command, *shared], cwd=build, check=False, capture_output=True,
                          text=True)
    # clang 19 crashes when it loads some chains of precompiled headers. They only save time.
    if shared and "Stack dump:" in done.stderr:
        done = subprocess.run(command, cwd=build, check=False, capture_output=True, text=True)
    what = step.path or "A header"
    return f"{what} does not compile by itself:\n{done.stderr}" if done.returncode else ""


def check(steps: list[Step], root: Path, build: Path, marks: dict[str, Path]) -> list[str]:
    """Runs the steps, and returns their errors. A step fails with the one that it needs. A file
    that passes gets its mark."""
    told: dict[Step, Future[str]] = {}
    with (tempfile.TemporaryDirectory() as scratch,
          ThreadPoolExecutor(count_compilers()) as pool):
        def run(step: Step) -> str:
            earlier = told[step.after].result() if step.after else ""
            errors = earlier or errors_of(step, root, build, Path(scratch))
            if step.path and not errors:
                marks[step.path].touch()
            return errors

        # The precompiled headers come first, and the shallow ones among them, so that few wait.
        for step in sorted(steps, key=lambda step: (not step.headers, depth(step))):
            told[step] = pool.submit(run, step)
    return sorted({errors.result() for errors in told.values()} - {""})


def failures(files: dict[str, Flags], root: Path, build: Path,
             worth: int = WORTH_SHARING) -> list[str]:
    """Checks the files that have not passed as they are."""
    passes = Passes(root, build)
    marks = {path: passes.mark([path], path, flags) for path, flags in files.items()}
    due = {path: flags for path, flags in files.items() if not marks[path].exists()}
    steps = plan(due, read_includes(root, "--untracked"), [root, build / "generated"], worth)
    return check(steps, root, build, marks)


def depth(step: Step) -> int:
    return 1 + depth(step.after) if step.after else 0


def flags_of(path: str, known: dict[str, Flags]) -> Flags:
    """A header borrows flags from a source. The product's headers take those of the lowest floor,
    because the precompiled headers of other floors hold more libraries."""
    if path in known:
        return known[path]
    nearest = known[nearest_source(path, list(known))]
    if path.startswith(("tests/", "labs/")):
        return nearest
    lowest = known[nearest_source("runtime/", list(known))]
    return lowest + tuple(flag for flag in nearest if flag[:2] == "-I" and flag not in lowest)


def headers(root: Path) -> list[str]:
    listed = git(root, "ls-files", "--cached", "--others", "--exclude-standard", "*.h")
    return [path for path in listed.splitlines() if (root / path).exists()]


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", type=Path)
    parser.add_argument("--since", default=LAST_RELEASE)
    parser.add_argument("--all", action="store_true", help="check every source and header")
    parser.add_argument("--most", type=int, help="check at most this many files")
    parser.add_argument("--part", default="1/1", help="2/3 checks the second of three parts")
    options = parser.parse_args()
    build = options.build.resolve()
    known = {path: flags for path, (_, flags) in compile_flags(ROOT, build).items()
             if not path.startswith("build/")}
    wanted = (sorted([*known, *headers(ROOT)]) if options.all
              else suspects(ROOT, options.since, sorted(known)))
    # A part has neighbouring files, because those share their headers.
    part, parts = map(int, options.part.split("/"))
    chosen = wanted[len(wanted) * (part - 1) // parts : len(wanted) * part // parts][:options.most]
    files = {path: flags_of(path, known) for path in chosen}
    # The allocator of the build (cmake/Compiler.cmake) speeds these runs up too.
    os.environ.update(LD_PRELOAD="libjemalloc.so.2", MALLOC_CONF="thp:always,metadata_thp:always")
    errors = failures(files, ROOT, build)
    print(*errors, f"{len(chosen)} of {len(wanted)} files were compiled by themselves, with "
          f"{len(errors)} errors.", sep="\n")
    return 1 if errors else 0


if __name__ == "__main__":
    sys.exit(main())
