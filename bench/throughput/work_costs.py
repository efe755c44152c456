"""The CPU time of each kind of work, and its fit to what real nodes have counted and used."""

import json
import math
from pathlib import Path
from typing import Sequence

from nodes import COUNTERS, Totals

FILE = Path(__file__).resolve().parents[2] / "simulation/nodes/loaded/costs.json"
# The time that passes. Its cost is what a node uses in a second without work.
BACKGROUND = "second"
KINDS = (*COUNTERS, BACKGROUND)
# A simulated loop pays for the counters that it raises, so the time of each kind of loop is fitted
# to those alone.
SESSION_KINDS = ("request", "call made")
KINDS_OF_LOOPS = {
    "session loops": (*SESSION_KINDS, BACKGROUND),
    "shard loops": tuple(kind for kind in KINDS if kind not in SESSION_KINDS),
}
# A fit gives both ends of a call or a message one cost, because their counts rise together.
SAME_COST = {"call served": "call made", "message received": "message sent"}
SWEEPS_MAX = 1_000_000

# For each kind, the microseconds "on_loop" and "beside" the loops.
Costs = dict[str, dict[str, float]]


def read_costs(slower: float = 1) -> Costs:
    """Returns the fitted costs. With `slower`, all work takes so many times as long."""
    costs: Costs = json.loads(FILE.read_text("ascii"))
    return {
        kind: {part: time * (slower if kind in COUNTERS else 1) for part, time in parts.items()}
        for kind, parts in costs.items()
    }


def write_costs(costs: Costs) -> None:
    lines = ",\n".join(f'  "{kind}": {json.dumps(parts)}' for kind, parts in costs.items())
    FILE.write_text(f"{{\n{lines}\n}}\n", "ascii")


def least_squares(rows: list[list[float]], targets: list[float]) -> list[float]:
    """Returns the weights, none negative, with which the rows come nearest to their targets."""
    columns = list(zip(*rows))
    products = [[math.fsum(a * b for a, b in zip(x, y)) for y in columns] for x in columns]
    wanted = [math.fsum(a * b for a, b in zip(x, targets)) for x in columns]
    tolerance = 1e-10 * math.hypot(*targets)
    weights = [0.0] * len(columns)
    # Coordinate descent: each step gives one weight its best value for the present others.
    for _ in range(SWEEPS_MAX):
        moved = 0.0
        for i, row in enumerate(products):
            if row[i] == 0:
                continue
            step = (wanted[i] - sum(a * b for a, b in zip(row, weights))) / row[i]
            step = max(step, -weights[i])
            weights[i] += step
            moved = max(moved, abs(step) * math.sqrt(row[i]))
        if moved <= tolerance:
            return weights
    raise RuntimeError("the samples do not tell the kinds of work apart")


def _fit_part(samples: list[Totals], kinds: Sequence[str], times: list[float]) -> dict[str, float]:
    """Returns the microseconds of each kind with which `kinds` explain the times."""
    column_of = {kind: KINDS.index(SAME_COST.get(kind, kind)) for kind in kinds}
    rows = [[0.0] * len(KINDS) for _ in samples]
    for row, sample in zip(rows, samples):
        for kind, column in column_of.items():
            row[column] += sample[kind]
    weights = least_squares(rows, times)
    return {kind: weights[column_of[kind]] * 1e6 if kind in kinds else 0 for kind in KINDS}


def fit(samples: list[Totals]) -> Costs:
    """Each sample is what one node has counted and used in a window of time."""
    on_loops = [_fit_part(samples, kinds, [sample[loops] for sample in samples])
                for loops, kinds in KINDS_OF_LOOPS.items()]
    beside = _fit_part(samples, KINDS, [
        sample["cpu"] - sum(sample[loops] for loops in KINDS_OF_LOOPS) for sample in samples
    ])
    return {
        kind: {"on_loop": round(sum(part[kind] for part in on_loops), 1),
               "beside": round(beside[kind], 1)}
        for kind in KINDS
    }


def predict(costs: Costs, sample: Totals) -> float:
    """Returns the CPU seconds that the costs give for the sample's counts."""
    return sum(sample[kind] * sum(costs[kind].values()) for kind in KINDS) / 1e6
