"""Runs a property test for a range of seeds on a real node."""

import contextlib
import os
import random
import sys
import tempfile
from collections import Counter
from typing import Any, Callable, Sequence

import psycopg2
from node_process import Node, until

Row = tuple[Any, ...]


class Violation(Exception):
    """The node's answer differs from the model's."""


class Walk(random.Random):
    """One seed's random numbers and its session, which starts in an empty schema."""

    def __init__(self, seed: int, cursor: Any, reached: set[str]) -> None:
        super().__init__(seed)
        self.number = seed
        self.cursor = cursor
        self.reached = reached  # The lines of all plans, and other names of what was tested.
        self.history: list[str] = []

    def chance(self, probability: float) -> bool:
        return self.random() < probability

    def in_turn(self, choices: Sequence[Any]) -> Any:
        """Chooses by the seed, so that a few consecutive seeds cover all choices."""
        return choices[self.number % len(choices)]

    def run(self, statement: str) -> list[Row]:
        self.history.append(statement)
        self.cursor.execute(statement)
        return list(self.cursor.fetchall()) if self.cursor.description else []

    def expect(self, what: str, query: str, expected: Sequence[Row], ordered: bool = False) -> None:
        """Checks a query's rows. At random, it runs with little memory or through a cursor."""
        self.run(f"SET work_mem = '{self.choice(['64kB', '4MB'])}'")
        self.cursor.execute(f"EXPLAIN {query}")
        plan = [line for (line,) in self.cursor.fetchall()]
        self.reached.update(plan)
        in_block = self.cursor.connection.info.transaction_status != 0
        found = self._fetch(query) if in_block and self.chance(0.3) else self.run(query)
        if found == expected or (not ordered and Counter(found) == Counter(expected)):
            return
        missing, extra = Counter(expected) - Counter(found), Counter(found) - Counter(expected)
        summary = f"wrong rows from {what}: {missing.total()} missing, {extra.total()} extra"
        details = [f"missing: {list(missing)!s:.300}", f"extra: {list(extra)!s:.300}"]
        raise Violation("\n".join([summary, *details, *plan]))

    def _fetch(self, query: str) -> list[Row]:
        self.run(f"DECLARE portion CURSOR FOR {query}")
        rows = []
        while portion := self.run(f"FETCH {self.choice([1, 500, 1023, 1024, 1025])} portion"):
            rows += portion
        self.run("CLOSE portion")
        return rows


def _passes(node: Node, seed: int, test: Callable[[Walk], None], reached: set[str]) -> bool:
    connection = psycopg2.connect(
        host=node.host, port=node.sql_port, user="isochron", options=f"-c search_path=seed{seed}"
    )
    connection.autocommit = True
    walk = Walk(seed, connection.cursor(), reached)
    with contextlib.closing(connection):
        try:
            walk.run(f"CREATE SCHEMA seed{seed}")
            test(walk)
        except (Violation, psycopg2.Error) as error:
            earlier = [text for text in walk.history[:-20] if text.startswith("CREATE")]
            for text in [*earlier, "...", *walk.history[-20:]]:
                print(f"  {text:.600}")
            print(f"seed {seed}: {error}")
            return False
    return True


def main(test: Callable[[Walk], None], seeds: int, must_reach: Sequence[str]) -> None:
    """Runs the seeds 1 to `seeds`, or those in ISOCHRON_WALK_SEEDS=FROM-TO.

    A run of at least `seeds` seeds also fails if a text of `must_reach` is in no line of
    Walk.reached. So a change of the planner cannot silently leave an algorithm untested.
    ISOCHRON_SEED_OFFSET is added to the seeds. Those may miss a text by chance, which is no fault.
    """
    if len(sys.argv) != 2:
        sys.exit(f"usage: {sys.argv[0]} ISOCHRON")
    first, last = map(int, os.environ.get("ISOCHRON_WALK_SEEDS", f"1-{seeds}").split("-"))
    offset = int(os.environ.get("ISOCHRON_SEED_OFFSET", 0))
    first, last = first + offset, last + offset
    chosen = range(first, last + 1)
    reached: set[str] = set()
    with contextlib.ExitStack() as stack:
        node = Node(sys.argv[1], stack.enter_context(tempfile.TemporaryDirectory()), 1)
        stack.callback(node.end)
        node.start()
        until("the node answers", node.answers)
        if not all(_passes(node, seed, test, reached) for seed in chosen):
            sys.exit(1)
    missed = [text for text in must_reach if not any(text in line for line in reached)]
    if missed and len(chosen) >= seeds and not offset:
        sys.exit(f"no seed reached: {', '.join(missed)}")
    print(f"seeds {first}-{last} passed")
