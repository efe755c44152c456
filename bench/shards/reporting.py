"""The callbacks through which a benchmark reports its results."""

from typing import Callable, Protocol

# Prints a remark that has no target.
Say = Callable[[str], None]


class Record(Protocol):
    """Records a figure and its target. Pass either `at_most` or `at_least`."""

    def __call__(
        self, figure: str, value: float, unit: str, at_most: float = ..., at_least: float = ...
    ) -> None:
        ...
