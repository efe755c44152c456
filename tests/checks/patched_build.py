"""PatchedBuild: makes a program with a planted bug from a finished build. README.md tells how.

Guarantee:   every source that reads a patched file is compiled with the patch, and no object of the
             program has an older copy of its code. Neither the tree nor the build is written to.
Concurrency: any number of threads may use it.
"""

import hashlib
import json
import os
import re
import shutil
import threading
import time
from collections import defaultdict
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass
from functools import cache
from pathlib import Path

from build_graph import BuildGraph, Unit
from planted_bugs import Bug
from runner import Runner

UNUSED_SECONDS_MAX = 7 * 86400  # Then a piece leaves the cache.
# As in cmake/Compiler.cmake, this allocator speeds up the compiler.
COMPILER_ENVIRONMENT = {"LD_PRELOAD": "libjemalloc.so.2", "MALLOC_CONF": "thp:always"}
# A piece runs only for seconds, so it is optimised less than its unit.
QUICKER = ("-O1", "-mllvm=-fast-isel")


class NotBuilt(Exception):
    """The argument says why there is no program with the bug."""


@dataclass(frozen=True)
class Piece:
    """Some sources of a unit, which are compiled together."""

    unit: Unit
    sources: tuple[str, ...]
    patched: bool


def digest(path: str) -> str:
    return hashlib.sha256(Path(path).read_bytes()).hexdigest() if os.path.isfile(path) else ""


def precompiled_header(unit: Unit) -> str | None:
    at = unit.command.index("-include-pch") if "-include-pch" in unit.command else None
    return None if at is None else unit.command[at + 1]


def command_of(unit: Unit) -> list[str]:
    levels = [word for word in unit.command if word.startswith("-O")]
    return [*unit.command, "-w", "-g0", *(QUICKER if levels[-1:] == ["-O2"] else ())]


class PatchedBuild:
    def __init__(self, graph: BuildGraph, bugs: Iterable[Bug], folder: Path, runner: Runner):
        """`bugs` are all that exist, so that every run cuts the units alike."""
        self.graph, self.runner, self.folder = graph, runner, folder
        self.patchable = {path for bug in bugs for path in self._files_of(bug)}
        self.digest = cache(digest)
        self.includes = cache(self._includes)
        self.reads = cache(self._reads)
        self.lock = threading.Lock()
        self.compiling: dict[Path, threading.Lock] = {}
        folder.mkdir(parents=True, exist_ok=True)
        for piece in folder.iterdir():
            if piece.suffix != ".o" or piece.stat().st_mtime < time.time() - UNUSED_SECONDS_MAX:
                piece.unlink()

    def _files_of(self, bug: Bug) -> set[str]:
        return {str(self.graph.root / file) for file in bug.files}

    def _includes(self, path: str) -> set[str]:
        text = Path(path).read_text(errors="replace") if os.path.isfile(path) else ""
        folders = (Path(path).parent, self.graph.root, self.graph.folder / "generated")
        named = (os.path.normpath(folder / name) for folder in folders
                 for name in re.findall(r'(?m)^\s*#\s*include\s*"(.*?)"', text))
        return set(filter(os.path.isfile, named))

    def _precompiled(self, unit: Unit) -> set[str]:
        header = precompiled_header(unit)
        return self.graph.inputs[self.graph.absolute(header)] if header else set()

    def _reads(self, unit: Unit) -> tuple[dict[str, set[str]], set[str]]:
        """Returns the files that each source includes, and those that any of them may read.

        The dependency file knows only the whole unit. What no #include explains counts for all.
        """
        own = {}
        for source in unit.sources:
            seen, waiting = {source}, [source]
            while waiting:
                new = self.includes(waiting.pop()) - seen
                seen |= new
                waiting += new
            own[source] = seen
        unexplained = self.graph.inputs[unit.output].difference(*own.values())
        # A piece needs no unity file, and the precompiled header counts by what it holds.
        return own, {path for path in unexplained | self._precompiled(unit)
                     if path != unit.file and not path.endswith(".pch")}

    def _cut(self, unit: Unit, patched: set[str]) -> list[Piece]:
        """The sources that read the same patchable files stay together."""
        own, common = self.reads(unit)
        groups: dict[frozenset[str] | None, list[str]] = defaultdict(list)
        for source in unit.sources:
            files = frozenset(self.patchable & (own[source] | common))
            groups[None if files & patched else files].append(source)
        return [Piece(unit, tuple(group), files is None) for files, group in groups.items()]

    def plan(self, bug: Bug, program: str) -> list[list[Piece]]:
        """Returns the pieces of each unit that the patch reaches."""
        patched = self._files_of(bug)
        with self.lock:
            units = [self.graph.units[output] for output in self.graph.link(program).objects]
            if unbuilt := [unit for unit in units if unit.output not in self.graph.inputs]:
                raise NotBuilt(f"the build lacks {unbuilt[0].output}")
            read = {unit: patched & (self.graph.inputs[unit.output] | self._precompiled(unit))
                    for unit in units}
            if unread := patched.difference(*read.values()):
                raise NotBuilt(f"no source of {program} reads {min(unread)}")
            return [self._cut(unit, patched) for unit in units if read[unit]]

    def _run(self, command: Sequence[str | Path], failure: str, cwd: Path | None = None,
             environment: Mapping[str, str] | None = None) -> None:
        done = self.runner.run(command, cwd or self.graph.folder, environment=environment)
        if done.status != 0:
            lines = done.output.splitlines() or [f"exit status {done.status}"]
            raise NotBuilt(f"{failure}: {next((x for x in lines if 'error:' in x), lines[-1])}")

    def _lock_of(self, output: Path) -> threading.Lock:
        with self.lock:
            return self.compiling.setdefault(output, threading.Lock())

    def _shared_headers(self, unit: Unit) -> list[str]:
        """Precompiles what the unit's patchable sources include. Returns the flags to use that."""
        sources = self.patchable.intersection(unit.sources)
        if len(sources) < 2:
            return []
        output = self.folder / f"{hashlib.sha256(unit.output.encode()).hexdigest()}.pch"
        with self._lock_of(output):
            if not output.exists():
                headers = sorted(set().union(*map(self.includes, sources)))
                output.with_suffix(".h").write_text(
                    "".join(f'#include "{path}"\n' for path in headers if path.endswith(".h")))
                self._run([*command_of(unit), "-fpch-instantiate-templates", "-x", "c++-header",
                           output.with_suffix(".h"), "-o", output], "does not build",
                          environment=COMPILER_ENVIRONMENT)
        # The compiler takes the last precompiled header, which loads the unit's own.
        return ["-include-pch", str(output)]

    def _compile(self, piece: Piece, copies: Mapping[str, str], wait: bool = True) -> Path:
        """Returns the piece's object in the cache. `copies` replace the patched files."""
        own, common = self.reads(piece.unit)
        files = sorted(set().union(*(own[source] for source in piece.sources)))
        ours = [path for path in sorted(common) if path.startswith(f"{self.graph.root}/")]
        key = (command_of(piece.unit), piece.sources,
               [self.digest(path) for path in (*files, *ours)],
               [(path, digest(copy)) for path, copy in sorted(copies.items())],
               [os.stat(path).st_mtime for path in sorted(common.difference(ours))])
        output = self.folder / f"{hashlib.sha256(repr(key).encode()).hexdigest()}.o"
        lock = self._lock_of(output)
        if not lock.acquire(blocking=wait):
            return output
        try:
            if not output.exists():
                self._run(self._command(piece, copies, output), "does not build",
                          environment=COMPILER_ENVIRONMENT)
                if edited := [path for path in files if digest(path) != self.digest(path)]:
                    raise NotBuilt(f"{edited[0]} was edited during the run")
                output.with_suffix(".new").replace(output)
            output.touch()
        finally:
            lock.release()
        return output

    def _command(self, piece: Piece, copies: Mapping[str, str], output: Path) -> list[str]:
        source, overlay = output.with_suffix(".cc"), output.with_suffix(".json")
        source.write_text("".join(f'#include "{path}"\n' for path in piece.sources))
        command = command_of(piece.unit)
        if all(path.endswith(".cc") for path in copies):
            command += self._shared_headers(piece.unit)
        if copies:
            roots = [{"type": "file", "name": path, "external-contents": copy}
                     for path, copy in copies.items()]
            overlay.write_text(
                json.dumps({"version": 0, "use-external-names": False, "roots": roots}))
            command += ["-ivfsoverlay", str(overlay)]
        if copies.keys() & self._precompiled(piece.unit):
            at = command.index("-include-pch")
            header = command[at + 1].removesuffix(".pch")
            # With a plain -include, the compiler would find the precompiled header again.
            command[at : at + 2] = ["-Xclang", "-include", "-Xclang", header]
        return [*command, "-c", str(source), "-o", str(output.with_suffix(".new"))]

    def prepare(self, plan: list[list[Piece]]) -> None:
        """Compiles the pieces without the bug, which other bugs share."""
        pieces = [piece for pieces in plan for piece in pieces if not piece.patched]
        # A thread first takes the pieces on which no other works, and the largest first.
        for wait in (False, True):
            for piece in sorted(pieces, key=lambda piece: -len(piece.sources)):
                self._compile(piece, {}, wait)

    def make(self, bug: Bug, program: str, scratch: Path) -> Path:
        """Returns the program with the bug. It lies in `scratch`, which must be empty."""
        copies = {str(self.graph.root / file): str(scratch / "tree" / file) for file in bug.files}
        for path, copy in copies.items():
            Path(copy).parent.mkdir(parents=True, exist_ok=True)
            shutil.copyfile(path, copy)
        # The ceiling keeps git from finding the repository around the copies.
        self._run(["git", "apply", bug.patch], "the patch does not apply", scratch / "tree",
                  {"GIT_CEILING_DIRECTORIES": str(scratch)})
        link = self.graph.link(program)
        made: dict[str, str] = {}
        for pieces in self.plan(bug, program):
            # One object replaces one, so the linker takes the same code from each archive.
            joined = made[pieces[0].unit.output] = str(scratch / f"{len(made)}.o")
            objects = [self._compile(piece, copies if piece.patched else {}) for piece in pieces]
            self._run([pieces[0].unit.command[0], "-r", "-nostdlib", "-fuse-ld=lld", *objects,
                       "-o", joined], "does not link")
        for archive, members in link.archives.items():
            if made.keys() & members:
                made[archive] = str(scratch / f"{len(made)}.a")
                self._run([link.archiver, "qcsT", made[archive],
                           *(made.get(member, member) for member in members)], "does not link")
        output = scratch / Path(program).name
        self._run([*(made.get(self.graph.absolute(word), word) for word in link.command),
                   "-Wl,--strip-debug,--threads=1", "-o", output], "does not link")
        return output
