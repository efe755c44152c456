"""Random tables that exist both on the node and as lists of Python tuples."""

import datetime
import io
from dataclasses import dataclass
from decimal import Decimal
from operator import itemgetter
from typing import Any, Callable, Iterator, NamedTuple, Sequence

from property_walk import Row, Walk

# The number of rows in a batch of the executor, and in a page of a scan.
BATCH = 1024

# Every table has these columns. The keys have random types and may be null.
COLUMNS = ("id", "a", "b", "c", "v", "note")
ID, A, B, C, V, NOTE = range(len(COLUMNS))
KEYS = (A, B, C)


def _word(number: int) -> str:
    """Many of the words are prefixes of others. The word for 0 is empty."""
    digits = f"{abs(number):o}".lstrip("0").translate(str.maketrans("01234567", " aAbzé€~"))
    return digits if number >= 0 else "a long common prefix" + digits


@dataclass(frozen=True)
class KeyType:
    """A SQL type whose values Python compares in the same way."""

    name: str
    # Maps different numbers to different values. The flag picks one of two equal forms.
    value: Callable[[int, bool], Any]

    def literal(self, value: Any) -> str:
        return f"NULL::{self.name}" if value is None else f"'{value}'::{self.name}"


INTEGER = KeyType("integer", lambda n, _: n)
KEY_TYPES = (
    INTEGER,
    KeyType("bigint", lambda n, _: n * 2**40 - 1),
    KeyType("text", lambda n, _: _word(n)),
    KeyType("numeric", lambda n, padded: Decimal(n) / 4 * Decimal("1.00" if padded else "1")),
    KeyType("float8", lambda n, negative: -0.0 if n == 0 and negative else n / 8),
    KeyType("date", lambda n, _: datetime.date(2000, 1, 1) + datetime.timedelta(n)),
)


class SortKey(NamedTuple):
    column: int
    descending: bool = False
    nulls_first: bool = False

    def reversed(self) -> "SortKey":
        return SortKey(self.column, not self.descending, not self.nulls_first)

    def __str__(self) -> str:
        direction = "DESC" if self.descending else "ASC"
        return f"{COLUMNS[self.column]} {direction} NULLS {'FIRST' if self.nulls_first else 'LAST'}"


def draw_order(walk: Walk, columns: Sequence[int]) -> list[SortKey]:
    return [SortKey(column, walk.chance(0.5), walk.chance(0.5)) for column in columns]


def order_text(order: Sequence[SortKey]) -> str:
    return ", ".join(map(str, order))


def sort_rows(rows: list[Row], order: Sequence[SortKey]) -> list[Row]:
    for column, descending, nulls_first in reversed(order):
        nulls = [row for row in rows if row[column] is None]
        others = [row for row in rows if row[column] is not None]
        others.sort(key=itemgetter(column), reverse=descending)
        rows = nulls + others if nulls_first else others + nulls
    return rows


def draw_limit(walk: Walk) -> tuple[str, slice]:
    """Returns LIMIT and OFFSET clauses that tend to end at the edge of a batch."""
    count = walk.choice([0, 1, 2, 7, 100, BATCH - 1, BATCH, BATCH + 1, 2 * BATCH])
    offset = walk.choice([0, 0, 0, 1, 30, BATCH - 1, BATCH])
    return f"LIMIT {count} OFFSET {offset}", slice(offset, offset + count)


def names(columns: Sequence[int], prefix: str = "") -> str:
    return ", ".join(prefix + COLUMNS[column] for column in columns)


def project(rows: Sequence[Row], columns: Sequence[int]) -> list[Row]:
    return [tuple([row[column] for column in columns]) for row in rows]


class Table:
    """Key i takes 2 * spreads[i] + 1 values, and is null with the probability `nulls`."""

    def __init__(
        self, walk: Walk, name: str, types: Sequence[KeyType], spreads: Sequence[int], nulls: float
    ) -> None:
        self.walk = walk
        self.name = name
        self.types = {ID: INTEGER, V: INTEGER, **dict(zip(KEYS, types))}
        self.spreads = dict(zip(KEYS, spreads))
        self.nulls = nulls
        self.rows: list[Row] = []
        self._last_id = 0

    def create(self, size: int, hot: int, indexes: Sequence[str], note_length: int = 3) -> None:
        """Creates `size` rows, of which `hot` have the same keys in every table.

        Each index is either maintained while the rows arrive, or filled afterwards.
        """
        walk = self.walk
        keys = ", ".join(f"{COLUMNS[key]} {self.types[key].name}" for key in KEYS)
        splits = f"({walk.randint(1, 50)}), ({BATCH + walk.randint(0, 50)})"
        walk.run(
            f"CREATE TABLE {self.name} (id integer PRIMARY KEY, {keys}, v integer, note text)"
            + (f" WITH (split_at = '{splits}')" if walk.chance(0.5) else "")
        )
        early = [index for index in indexes if walk.chance(0.5)]
        for index in early:
            walk.run(index)
        self._insert(size, hot, note_length)
        for index in indexes:
            if index not in early:
                walk.run(index)
        walk.run(f"ANALYZE {self.name}")

    def draw_key(self, key: int, hot: bool = False) -> Any:
        if not hot and self.walk.chance(self.nulls):
            return None
        number = 0 if hot else self.walk.randint(-self.spreads[key], self.spreads[key])
        return self.types[key].value(number, self.walk.chance(0.5))

    def _insert(self, size: int, hot: int, note_length: int) -> None:
        lines = []
        for place in self.walk.sample(range(size), size):
            self._last_id += 1
            keys = [self.draw_key(key, hot=place < hot) for key in KEYS]
            row = (self._last_id, *keys, self.walk.randrange(100), f"{place:n<{note_length}}")
            self.rows.append(row)
            lines.append("\t".join(r"\N" if value is None else str(value) for value in row) + "\n")
        self.walk.cursor.copy_expert(f"COPY {self.name} FROM STDIN", io.StringIO("".join(lines)))

    def change(self) -> None:
        """Deletes, updates and inserts some rows."""
        walk = self.walk
        deleted, updated, key = walk.randrange(19), walk.randrange(100), walk.choice(KEYS)
        value = self.draw_key(key)
        walk.run(f"DELETE FROM {self.name} WHERE id % 19 = {deleted}")
        assignment = f"{COLUMNS[key]} = {self.types[key].literal(value)}"
        walk.run(f"UPDATE {self.name} SET {assignment} WHERE v = {updated}")
        self.rows = [
            (*row[:key], value, *row[key + 1 :]) if row[V] == updated else row
            for row in self.rows
            if row[ID] % 19 != deleted
        ]
        self._insert(20, hot=1, note_length=3)


def phases(walk: Walk, *tables: Table) -> Iterator[None]:
    """Yields for snapshot reads, for locking reads over own writes, and after their commit."""
    yield
    walk.run("BEGIN")
    for table in tables:
        table.change()
    yield
    walk.run("COMMIT")
    yield
