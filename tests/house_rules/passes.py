"""Passes: remembers the runs of the compiler and of clang-tidy that have found nothing.

A run is known by all that it reads: its settings, its files, the project's headers that these
reach, the machine's packages and the checks themselves. So a check that has failed or was stopped
repeats only the runs that are new. The memory is a folder of the build.
"""

import hashlib
import re
from collections.abc import Iterable
from pathlib import Path

from new_code import ROOT

READ_BY_ALL = (Path("/var/lib/dpkg/status"), ROOT / ".clang-tidy", ROOT / "cmake/Precompiled.cmake",
               *sorted(path for path in Path(__file__).parent.iterdir() if path.is_file()))


class Passes:
    def __init__(self, root: Path, build: Path) -> None:
        self.folder = build / "passes"
        self.folder.mkdir(exist_ok=True)
        self.include_path = (root, build / "generated")
        self.tools = hashlib.sha256(b"".join(map(Path.read_bytes, READ_BY_ALL))).hexdigest()
        self.files: dict[str, tuple[str, list[str]]] = {}

    def mark(self, paths: Iterable[str], *settings: object) -> Path:
        """The file that exists if this run has passed. Ask for it before the run starts."""
        hashes: dict[str, str] = {}
        waiting = list(paths)
        while waiting:
            if (path := waiting.pop()) not in hashes:
                hashes[path], included = self._read(path)
                waiting += included
        inputs = repr((self.tools, settings, sorted(hashes.items())))
        return self.folder / hashlib.sha256(inputs.encode()).hexdigest()

    def _read(self, path: str) -> tuple[str, list[str]]:
        """A file's hash, and the headers that it names."""
        if path not in self.files:
            text = next(((folder / path).read_bytes() for folder in self.include_path
                         if (folder / path).is_file()), b"missing")
            named = re.findall(r'^#include "(.*?)"', text.decode(errors="replace"), re.MULTILINE)
            self.files[path] = hashlib.sha256(text).hexdigest(), named
        return self.files[path]
