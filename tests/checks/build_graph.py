"""BuildGraph: how a build makes its programs, as Ninja and compile_commands.json tell it.

It only reads the build. A path is absolute, unless it is the name of a target.
"""

import json
import os
import re
import shlex
import subprocess
from dataclasses import dataclass
from functools import cache, cached_property
from pathlib import Path

from ledger import Refused


@dataclass(frozen=True)
class Unit:
    """One run of the compiler."""

    file: str
    output: str
    command: tuple[str, ...]  # Without the source and the output.
    sources: tuple[str, ...]  # Several, if it compiles a unity file.


@dataclass(frozen=True)
class Link:
    """How a program is made of objects."""

    command: list[str]  # Without the output.
    archiver: str
    archives: dict[str, list[str]]  # The objects in each.
    objects: list[str]  # All of them, also those in archives.


class BuildGraph:
    def __init__(self, folder: Path) -> None:
        self.folder = folder
        home = re.search(r"(?m)^CMAKE_HOME_DIRECTORY:\w+=(.*)",
                         (folder / "CMakeCache.txt").read_text())
        assert home, folder
        self.root = Path(home[1])
        self.absolute = cache(self._absolute)
        self.link = cache(self._link)
        self.program = cache(self._program)

    def _absolute(self, word: str) -> str:
        return os.path.normpath(self.folder / word)

    def _ask(self, *tool: str) -> str:
        # Without -n, some tools rewrite Ninja's logs.
        done = subprocess.run(["ninja", "-n", "-t", *tool], cwd=self.folder, capture_output=True,
                              text=True, check=False, start_new_session=True)
        if done.returncode != 0:
            raise Refused(f"{done.stderr.strip().splitlines()[0]}, in {self.folder}.")
        return done.stdout

    @cached_property
    def targets(self) -> dict[str, str]:
        """The rule of each target."""
        return dict(re.findall(r"(?m)^(.*): (\S+)$", self._ask("targets", "all")))

    @cached_property
    def units(self) -> dict[str, Unit]:
        """By their outputs."""
        units = {}
        for entry in json.loads((self.folder / "compile_commands.json").read_text()):
            words = shlex.split(entry["command"])
            source = Path(entry["file"])
            gathered = []
            if source.is_relative_to(self.folder) and source.exists():
                gathered = re.findall(r'(?m)^#include "(.*\.cc)"', source.read_text())
            sources = [os.path.normpath(self.root / one) for one in gathered or [source]]
            at = words.index("-o")
            output = self.absolute(words[at + 1])
            units[output] = Unit(str(source), output, tuple(words[:at]), tuple(sources))
        return units

    @cached_property
    def inputs(self) -> dict[str, set[str]]:
        """The files that the compiler has read for each output, from its dependency file."""
        entries = (entry.splitlines() for entry in self._ask("deps").split("\n\n") if entry)
        return {self.absolute(lines[0].partition(": #deps")[0]):
                {self.absolute(line.strip()) for line in lines[1:]} for lines in entries}

    def _link(self, program: str) -> Link:
        command: list[str] = []
        archiver, archives = "", {}
        for step in re.split(r"\n| && ", self._ask("commands", program)):
            if re.match(r"\S*\bar(-\d+)? ", step):
                archiver, *words = shlex.split(step)
                archive = next(self.absolute(word) for word in words if word.endswith(".a"))
                archives[archive] = [self.absolute(word) for word in words if word.endswith(".o")]
            elif f" -o {program} " in step + " ":
                command = shlex.split(step)
        if not command:
            raise Refused(f"{program} is not a program of {self.folder}.")
        del command[command.index("-o") : command.index("-o") + 2]
        paths = [self.absolute(word) for word in command]
        objects = [one for path in paths for one in archives.get(path, [path]) if one[-2:] == ".o"]
        return Link(command, archiver, archives, list(dict.fromkeys(objects)))

    def _program(self, target: str) -> str | None:
        """Returns the file that a target of CMake's makes, or None if there is no such target."""
        return self._ask("query", target).split()[3] if target in self.targets else None
