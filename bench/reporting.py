"""Report: prints a benchmark's figures, and writes them as JSON with the keys of report.cc."""

import json
from typing import Callable, Protocol

Line = dict[str, str | float]
# What a figure is compared with: a name, and a value in the figure's unit.
Reference = tuple[str, float]
# Prints a remark that is no figure.
Say = Callable[[str], None]


class Record(Protocol):
    """Records a figure. If it has a target, pass either `at_most` or `at_least`."""

    def __call__(
        self, figure: str, value: float, unit: str, at_most: float = ..., at_least: float = ...,
        against: Reference = ...,
    ) -> None:
        ...


class Report:
    def __init__(self) -> None:
        self.lines: list[Line] = []

    def record(
        self,
        figure: str,
        value: float,
        unit: str,
        at_most: float | None = None,
        at_least: float | None = None,
        against: Reference | None = None,
    ) -> None:
        line: Line = {"figure": figure, "value": value, "unit": unit}
        text = f"{figure:85} {value:7.2f} {unit:5}"
        if against is not None:
            name, theirs = against
            line |= {"reference": name, "reference_value": theirs, "ratio": value / theirs}
            text += f" {name}: {theirs:.2f}, ratio {value / theirs:.2f}"
        if at_most is not None:
            line |= {"target": f"at most {at_most:g} {unit}", "met": value <= at_most}
        elif at_least is not None:
            line |= {"target": f"at least {at_least:g} {unit}", "met": value >= at_least}
        text += f" {line.get('target', ''):18} {'' if line.get('met', True) else 'MISSED'}"
        print(text.rstrip(), flush=True)
        self.lines.append(line)

    @staticmethod
    def say(text: str) -> None:
        print(f"  {text}", flush=True)

    def finish(self, path: str | None) -> int:
        """Writes the JSON file if there is a path. Returns 1 if a target was missed, or else 0."""
        if path:
            with open(path, "w", encoding="utf-8") as out:
                json.dump(self.lines, out, indent=2)
        return 0 if all(line.get("met", True) for line in self.lines) else 1
