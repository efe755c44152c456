"""Reads the files of this folder. tests/sql/session/logic_story.h describes their format."""

import re
from dataclasses import dataclass, field
from pathlib import Path
from typing import Iterator

# The comments that tell what PostgreSQL does with a block. README.md describes them.
DIFFERS, FAULT, SKIPS, STOPS = "differs", "known fault", "PostgreSQL skips", "PostgreSQL stops"
VARIES = "PostgreSQL varies"
_MARK = re.compile(f"# ({DIFFERS}|{FAULT}|{SKIPS}|{STOPS}|{VARIES}): \\S")
_ALSO = "# PostgreSQL also runs: "


@dataclass
class Block:
    line: int
    verb: str
    argument: str
    mark: str | None
    also: list[str]  # Statements that only PostgreSQL runs, after this block.
    statement: list[str] = field(default_factory=list)
    data: list[str] = field(default_factory=list)  # The lines after "----".

    @property
    def text(self) -> str:
        return "\n".join(self.statement)


def blocks(path: Path) -> Iterator[Block]:
    block: Block | None = None
    mark: str | None = None
    also: list[str] = []
    lines: list[str] = []
    # read_text() would translate the carriage returns in the data of COPY.
    for number, line in enumerate([*path.read_bytes().decode().split("\n"), ""], 1):
        if not line:
            if block is not None:
                yield block
            elif mark or also:
                raise ValueError(f"{path}:{number}: a mark must be directly before its block")
            block, mark, also = None, None, []
        elif block is None and line.startswith("#"):
            if found := _MARK.match(line):
                mark = found[1]
            elif line.startswith(_ALSO):
                also.append(line.removeprefix(_ALSO))
        elif block is None:
            verb, _, argument = line.partition(" ")
            block = Block(number, verb, argument, mark, also)
            lines = block.statement
        elif line == "----" and lines is block.statement:
            lines = block.data
        else:
            lines.append(line)
