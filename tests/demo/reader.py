"""A reader of the manual, who types its pages in one folder and one terminal of 80 columns.

Lines after `isochron=> ` go to the shell of the demo that a page has started. Lines after `$ ` go
to a second terminal in the same folder. excerpts.py says how the output is compared.
"""

import os
import pathlib
import pty
import re
import select
import signal
import subprocess
import tempfile
import termios
import time
from typing import Iterator

from excerpts import PROMPT, matches, polls
from node_process import LIMIT

ROOT = pathlib.Path(__file__).parents[2]
SHELL_PROMPT = r"isochron[=(-][*!]?> \Z"
SYSTEM_PROMPT = r"reader\$ \Z"


def demo_command(page: str) -> str:
    """Returns the line with which a page starts its demo."""
    found = re.search(r"(?m)^isochron demo .*--shell$", (ROOT / page).read_text("utf-8"))
    assert found, f"{page} starts no demo"
    return found[0]


class Reader:
    def __init__(self, isochron: str, *demo_flags: str) -> None:
        self.folder = tempfile.TemporaryDirectory()
        self.sql: list[str] = []  # The nodes' addresses, which differ if the usual ones are taken.
        self._demo_flags = demo_flags
        self._variables = {
            "PATH": f"{os.path.dirname(os.path.abspath(isochron))}:{os.environ['PATH']}",
            "HOME": self.folder.name, "TERM": "xterm", "PS1": "reader$ ",
            "PAGER": "sed s/^/PAGED/",
        }
        self._terminal, self._side = pty.openpty()
        termios.tcsetwinsize(self._terminal, (50, 80))
        self._process = subprocess.Popen(
            ["setsid", "--ctty", "sh", "-i"], stdin=self._side, stdout=self._side,
            stderr=self._side, cwd=self.folder.name, env=self._variables)
        self._read_until(SYSTEM_PROMPT)

    def close(self) -> None:
        """Ends the terminal's programs. The nodes are children of the demo."""
        for pid in self._descendants(self._process.pid):
            os.kill(pid, signal.SIGKILL)
        self._process.wait(LIMIT)
        os.close(self._terminal)
        os.close(self._side)
        self.folder.cleanup()

    def _descendants(self, pid: int) -> list[int]:
        found = [pid]
        for status in pathlib.Path("/proc").glob("[0-9]*/status"):
            try:
                is_child = f"\nPPid:\t{pid}\n" in status.read_text("utf-8", "replace")
            except OSError:
                continue
            if is_child:
                found += self._descendants(int(status.parent.name))
        return found

    def _read_until(self, prompt: str) -> str:
        shown = b""
        while True:
            assert select.select([self._terminal], [], [], 2 * LIMIT)[0], shown
            shown += os.read(self._terminal, 4096)
            text = re.sub(r"\x1b\[[0-9;?]*[A-Za-z]", "", shown.decode(errors="replace"))
            if re.search(prompt, text):
                return re.sub(prompt, "", text)

    def type(self, line: str, prompt: str = SHELL_PROMPT) -> str:
        """Returns what the terminal shows after the line's echo."""
        os.write(self._terminal, f"{line}\n".encode())
        output = self._read_until(prompt).partition("\n")[2]
        assert "PAGED" not in output, f"{line} does not fit the terminal:\n{output}"
        return output

    def start_demo(self, command: str) -> None:
        """Quits the last demo first."""
        if self.sql:
            assert "The cluster stops" in self.type("\\q", SYSTEM_PROMPT)
        line = " ".join([command, *self._demo_flags])
        banner = self.type(line, f"{SHELL_PROMPT}|{SYSTEM_PROMPT}")
        assert "is running" in banner and "WARNING" not in banner, banner
        self.sql = re.findall(r"SQL (\S+:\d+)", banner)

    def _run(self, block: str) -> str:
        text = "\n".join(PROMPT.findall(block))
        text = re.sub(r"127\.0\.0\.1:(543\d)", lambda port: self.sql[int(port[1]) - 5433], text)
        if not block.startswith("$"):
            return "".join(self.type(line) for line in text.split("\n"))
        return subprocess.run(
            text, shell=True, cwd=self.folder.name, text=True, timeout=5 * LIMIT, check=True,
            env={**self._variables, "PGPORT": self.sql[0].split(":")[1]},
            stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
        ).stdout

    def follow(self, page: str) -> Iterator[str]:
        """Types and checks each `console` block of the page, and yields it afterwards."""
        blocks = re.findall(r"```console\n(.*?)```", (ROOT / page).read_text("utf-8"), re.DOTALL)
        assert blocks, f"{page} has no commands"
        for block in blocks:
            excerpt = PROMPT.sub("", block)
            assert excerpt.strip(), f"this block shows no output:\n{block}"
            deadline = time.monotonic() + (LIMIT if polls(block) else 0)
            while not matches(excerpt, output := self._run(block)):
                assert time.monotonic() < deadline, f"{page} says:\n{block}\nbut:\n{output}"
                time.sleep(0.3)
            assert ("ERROR" in output) == ("ERROR" in excerpt), output
            print(output, flush=True)
            yield block

    def take_first_steps(self) -> None:
        """Types the README and Ten minutes. The demo is the one that scripts/demo starts."""
        self.start_demo(demo_command("docs/learn/ten_minutes.md"))
        for page in ("README.md", "docs/learn/ten_minutes.md"):
            list(self.follow(page))
