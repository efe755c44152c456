"""Runs clang-tidy for scripts/tidy, and reports the findings in the lines that are asked for.

clang-tidy spends most of its time on headers. So the files that share a compile command are joined
into one text and checked together. They are not included as in a unity file, because some checks
look only at the main file.

The static analyzer takes most of the rest, and its time is bounded by the nodes that it may visit
from each function. The quick run starts at every function, and follows only small calls. The deep
run follows calls of any kind, so it starts only at the functions that have a new line.
"""

import argparse
import json
import os
import re
import shlex
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field
from pathlib import Path

from new_code import LAST_RELEASE, ROOT, Lines, all_lines, new_lines
from passes import Passes
from shape import functions
from source import Source

sys.path.append(str(ROOT / "cmake"))
from jobs import count_compilers as count_compilers  # noqa: E402

Flags = tuple[str, ...]
FINDING = re.compile(r"^(\S+?):(\d+):(\d+): (error|warning|note): (.*)", re.MULTILINE)
SHALLOW, DEEP = (tuple(f"--extra-arg={word}" for word in
                       ("-Xclang", "-analyzer-config", "-Xclang", f"mode={mode},max-nodes=10000"))
                 for mode in ("shallow", "deep"))


def set_aside(path: str, lines: list[str], wanted: Lines) -> list[tuple[int, str]]:
    """Numbers the lines, and makes each function without a wanted line look like a header's. The
    analyzer follows calls into such a function, but does not start there."""
    source = Source(path, "\n".join(lines))
    numbered = list(enumerate(lines, 1))
    for start, end in reversed(list(functions(source.code))):
        first, last = source.line_of(start), source.line_of(end)
        if not any(number in wanted.get(path, ()) for number in range(first, last + 1)):
            numbered.insert(last, (last, '# 1 "" 2'))
            numbered.insert(first - 1, (first, '# 1 "old" 1'))
    return numbered


@dataclass
class Batch:
    """Files that are checked in one run of clang-tidy."""

    flags: Flags
    paths: list[str] = field(default_factory=list)

    def join(self, root: Path, starts: Lines | None) -> tuple[str, list[tuple[str, int]]]:
        """Returns the joined text, and the path and line that each of its lines came from. With
        `starts`, the analyzer starts only at the functions that have one of these lines."""
        text: list[str] = []
        origins: list[tuple[str, int]] = []
        included: set[str] = set()
        for path in self.paths:
            lines = ([f'#include "{path}"'] if path.endswith(".h")
                     else (root / path).read_text().split("\n"))
            includes = [re.sub("[<>]", '"', line.split("//")[0].strip())
                        * line.startswith("#include") for line in lines]
            lines = ["" if include in included else line for include, line in zip(includes, lines)]
            included.update(filter(None, includes))
            for number, line in set_aside(path, lines, starts) if starts else enumerate(lines, 1):
                text.append(line)
                origins.append((path, number))
        return "\n".join(text), origins


def compile_flags(root: Path, build: Path) -> dict[str, tuple[str, Flags]]:
    """The object file and the compiler's flags for each source of the repository."""
    found: dict[str, tuple[str, Flags]] = {}
    for entry in json.loads((build / "compile_commands.json").read_text()):
        # A precompiled header with the project's headers would hide them from the checks.
        words = shlex.split(entry["command"].replace("precompiled_frame.dir/", "precompiled.dir/"))
        output = words.index("-o")
        source = Path(entry["file"])
        paths = [os.path.relpath(source, root)]
        if source.is_relative_to(build):
            text = source.read_text() if source.exists() else ""
            paths = re.findall(r'^#include "(.*\.cc)"', text, re.MULTILINE)
        for path in paths:
            found.setdefault(os.path.normpath(path), (words[output + 1], tuple(words[1:output])))
    return found


def make_batches(paths: list[str], known: dict[str, tuple[str, Flags]]) -> list[Batch]:
    """Joins the sources that the build compiles together, so that their local names differ."""
    batches: dict[str, Batch] = {}
    for path in sorted(paths, key=lambda path: (path.endswith(".h"), path)):
        # A header joins a batch of its folder if there is one, which saves a run.
        beside = [other for other in paths if other in known
                  and os.path.dirname(other) == os.path.dirname(path)]
        key, flags = known[path if path in known else nearest_source(path, beside or list(known))]
        # A source that this build leaves out, such as a fuzzer, only borrows the flags.
        alone = path not in known and not path.endswith(".h")
        batches.setdefault(path if alone else key, Batch(flags)).paths.append(path)
    return list(batches.values())


def nearest_source(path: str, sources: list[str]) -> str:
    return max(sorted(sources), key=lambda other: len(os.path.commonprefix([path, other])))


def check(root: Path, build: Path, batch: Batch, wanted: Lines, options: Flags) -> list[str]:
    """Returns the batch's findings in the wanted lines, each with its notes."""
    text, origins = batch.join(root, wanted if DEEP[-1] in options else None)
    joined = build / "tidy" / (batch.paths[0].replace("/", "-") + ".cc")
    joined.parent.mkdir(exist_ok=True)
    joined.write_text(text)
    done = subprocess.run(
        ["clang-tidy-19", "--quiet", f"--config-file={ROOT / '.clang-tidy'}",
         f"--header-filter=^{re.escape(str(root))}/[a-z]*/[^.]*\\.h", *options, joined, "--",
         *batch.flags, "-Wno-error"], cwd=build, check=False, capture_output=True, text=True)
    findings: list[str] = []
    shown = False
    matches = FINDING.findall(done.stdout)
    for name, number, column, kind, message in matches:
        path, line = (origins[int(number) - 1] if Path(name) == joined
                      else (os.path.relpath(build / name, root), int(number)))
        report = f"{path}:{line}:{column}: {kind}: {message}"
        if kind != "note":
            # Code that does not compile is not checked, wherever the error is.
            shown = line in wanted.get(path, ()) or "clang-diagnostic-error" in message
            findings += [report] * shown
        elif shown:
            findings[-1] += "\n  " + report
    if done.returncode < 0 or (done.returncode != 0 and not matches):
        findings.append(f"clang-tidy failed on {', '.join(batch.paths)}:\n{done.stderr}")
    return findings


def with_code(root: Path, wanted: Lines) -> Lines:
    """Leaves out the files whose wanted lines are all comments, where no check finds anything."""
    def has_code(path: str) -> bool:
        lines = enumerate((root / path).read_text().split("\n"), 1)
        return any(number in wanted[path] and line.strip()[:2] not in ("", "//")
                   for number, line in lines)

    return {path: numbers for path, numbers in wanted.items() if has_code(path)}


def find(root: Path, build: Path, wanted: Lines, options: Flags) -> list[str]:
    batches = make_batches(list(wanted), compile_flags(root, build))
    # The longest batches start first, so that the cores finish together.
    batches.sort(key=lambda batch: -sum((root / path).stat().st_size for path in batch.paths))
    passes = Passes(root, build)

    def check_unless_passed(batch: Batch) -> list[str]:
        lines = [sorted(wanted[path]) for path in batch.paths]
        mark = passes.mark(batch.paths, batch, options, lines)
        findings = [] if mark.exists() else check(root, build, batch, wanted, options)
        if not findings:
            mark.touch()
        return findings

    with ThreadPoolExecutor(count_compilers()) as pool:
        return sorted({one for found in pool.map(check_unless_passed, batches) for one in found})


def main() -> int:
    parser = argparse.ArgumentParser()
    parser.add_argument("build", type=Path)
    parser.add_argument("files", nargs="*")
    parser.add_argument("--since", default=LAST_RELEASE)
    parser.add_argument("--deep", action="store_true")
    parser.add_argument("--part", default="1/1", help="2/3 checks the second of three parts")
    options = parser.parse_intermixed_args()
    wanted = ({path: all_lines(ROOT, path) for path in options.files}
              or with_code(ROOT, new_lines(ROOT, options.since, ["*.cc", "*.h"])))
    # A part has neighbouring files, because those share a batch.
    part, parts = map(int, options.part.split("/"))
    paths = sorted(wanted)[len(wanted) * (part - 1) // parts : len(wanted) * part // parts]
    wanted = {path: wanted[path] for path in paths}
    build = options.build.resolve()
    plugin = f"--load={build}/tests/house_rules/libown_code_only.so"
    findings = find(ROOT, build, wanted, (plugin, *(DEEP if options.deep else SHALLOW)))
    print(*findings, f"clang-tidy checked {sum(map(len, wanted.values()))} lines in "
          f"{len(wanted)} files, and has {len(findings)} findings.", sep="\n")
    return 1 if findings else 0


if __name__ == "__main__":
    sys.exit(main())
