"""Runs `isochron demo --processes --experiments` in a temporary folder."""

import re
import subprocess
import tempfile

from node_process import LIMIT


class Demo:
    def __init__(self, isochron: str, *flags: str) -> None:
        self.folder = tempfile.TemporaryDirectory()
        self._process = subprocess.Popen(
            [isochron, "demo", "--processes", "--experiments", *flags],
            cwd=self.folder.name,
            stdout=subprocess.PIPE,
            text=True,
        )
        assert self._process.stdout is not None
        banner = ""
        while "Ctrl-C" not in banner:
            line = self._process.stdout.readline()
            assert line, f"the demo ended after: {banner}"
            banner += line
        # The addresses of the nodes, which differ from the usual ones if those are taken.
        self.sql: list[str] = re.findall(r"SQL (\S+)", banner)
        self.consoles: list[str] = re.findall(r"(http\S+) +process", banner)

    def stop(self) -> None:
        self._process.terminate()
        self._process.communicate(timeout=LIMIT)
        self.folder.cleanup()
