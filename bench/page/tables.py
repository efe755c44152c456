"""Turns the JSON of each benchmark into a Markdown table."""

import math
from typing import Any, Iterable, Sequence

from layers import KERNEL, LAYERS, OTHER

Lines = list[dict[str, Any]]

UNITS = {"": "", "x": "x", "us": " µs", "1/s": " a second", "/s": " a second"}
# The workloads of standbys_bench.py that the page shows, each with its clients and its work.
WORKLOADS = {
    "read": "32 clients: a prepared SELECT of one row in 10,000",
    "write": "32 clients: such an UPDATE",
    "hot-row": "16 clients: a block that reads a shared row, updates another, then the shared one",
    "read-only": "16 clients: sysbench's `oltp_` test, on two tables with uniform keys",
    "read-write": "the same",
    "insert": "the same",
    "tpcb": "16 clients: pgbench's default script and protocol",
    "tpcc": "4 clients: [`isochron tpcc`](../learn/experiments.md#an-order-entry-workload)",
    "tpcc-texts": "the same, with statements that are not prepared",
}
BUDGETS = ("hot-row", "read-only", "read-write", "insert", "tpcb", "tpcc")
LOADS = {
    "sysbench-load": "`sysbench prepare`",
    "pgbench-load": "`pgbench -i`",
    "tpcc-load": "`isochron tpcc load`",
}


def number(value: float) -> str:
    """Rounds to three digits, but keeps all digits before the point."""
    if not math.isfinite(value):
        raise ValueError(f"a figure is {value}")
    if value >= 100 or value == int(value):
        return f"{value:,.0f}"
    return f"{value:.{2 - math.floor(math.log10(abs(value)))}f}"


def times(ratio: float) -> str:
    return f"{ratio:.2f}x" if ratio < 10 else f"{number(ratio)}x"


def amount(value: float, unit: str) -> str:
    return times(value) if unit == "x" else number(value) + UNITS.get(unit, f" {unit}")


def table(headings: Sequence[str], rows: Iterable[Sequence[str]]) -> str:
    body = ["|" + "".join(f" {cell} |" if cell else " |" for cell in row) for row in rows]
    if not body:
        raise ValueError("there are no figures")
    return "\n".join([f"| {' | '.join(headings)} |", "|---" * len(headings) + "|", *body])


def find(lines: Lines, **wanted: object) -> dict[str, Any]:
    """Returns the first line that has these values."""
    for line in lines:
        if wanted.items() <= line.items():
            return line
    raise ValueError(f"there is no figure with {wanted}")


def figures(lines: Lines) -> str:
    """Shows the lines of a Report (report.h, reporting.py), without their targets."""

    def row(line: dict[str, Any]) -> list[str]:
        cells = [line["figure"], amount(line["value"], line["unit"])]
        if "reference" not in line:
            return [*cells, "", ""]
        theirs = amount(line["reference_value"], line["unit"])
        return [*cells, f"{line['reference']}: {theirs}", times(line["ratio"])]

    columns = 4 if any("reference" in line for line in lines) else 2
    headings = ["figure", "result", "reference", "ratio"]
    return table(headings[:columns], (row(line)[:columns] for line in lines))


def small_transactions(lines: Lines) -> str:
    rates = []
    for name, work in WORKLOADS.items():
        ours, theirs = (find(lines, work=name, server=s) for s in ("serializable", "PostgreSQL"))
        rates.append([
            f"`{name}`", work, number(ours["rate"]), times(ours["ratio"]),
            times(ours["first_cpu_ratio"]), times(ours["cpu_ms"] / theirs["cpu_ms"]),
            f"{ours['messages']:.1f}",
        ])
    loads = []
    for name, work in LOADS.items():
        ours = find(lines, work=name, server="Isochron")
        loads.append([work, number(ours["seconds"]), times(ours["ratio"])])
    headings = ["a second", "rate", "leader's CPU", "all CPU", "messages"]
    return "\n\n".join([
        table(["name", "work", *headings], rates), all_nodes(lines), budgets(lines),
        table(["load", "seconds", "against PostgreSQL's time"], loads),
    ])


def kept(line: dict[str, Any], reference: dict[str, Any]) -> str:
    return f"{100 * line['rate'] / reference['rate']:.0f} %"


def all_nodes(lines: Lines) -> str:
    def row(work: str) -> list[str]:
        alone, spread, deferred, proxies = (
            find(lines, work=work, server=level)
            for level in ("serializable", "all-nodes", "deferred", "proxies")
        )
        return [
            f"`{work}`", times(spread["ratio"]), times(spread["first_cpu_ratio"]),
            f"{spread['messages']:.1f}",
            *(kept(one, alone) for one in (spread, deferred, proxies)),
        ]

    headings = ["rate", "leader's CPU", "messages", "kept", "with deferred locks", "with proxies"]
    return table(["clients on all nodes", *headings], map(row, WORKLOADS))


def own_cores(lines: Lines) -> str:
    def row(work: str) -> list[str]:
        alone, spread = (find(lines, work=work, server=s) for s in ("serializable", "all-nodes"))
        return [
            f"`{work}`", number(alone["rate"]), times(alone["ratio"]), times(spread["ratio"]),
            kept(spread, alone),
        ]

    headings = ["name", "a second", "clients on the leader", "on all nodes", "kept"]
    return table(headings, map(row, WORKLOADS))


def budgets(lines: Lines) -> str:
    def row(label: str, server: str, layer: str) -> list[str]:
        return [label, *(f"{find(lines, work=w, server=server)[layer]:,.0f}" for w in BUDGETS)]

    return table(["the leader's µs for a transaction", *(f"`{work}`" for work in BUDGETS)], [
        *(row(layer, "serializable", layer) for layer in LAYERS),
        row("PostgreSQL's primary: outside the kernel", "PostgreSQL", OTHER),
        row("PostgreSQL's primary: kernel", "PostgreSQL", KERNEL),
    ])


def statements(lines: Lines) -> str:
    limit = ["DuckDB"] if any("DuckDB" in line for line in lines) else []
    return table(
        ["statement", "seconds", "PostgreSQL", "ratio", *limit],
        ([line["statement"], number(line["3 nodes"]), number(line["PostgreSQL"]),
          times(line["3 nodes"] / line["PostgreSQL"]),
          *(number(line[name]) if name in line else "" for name in limit)] for line in lines),
    )


def tpch(lines: Lines) -> str:
    ranked = sorted(lines, key=lambda line: float(line["3 nodes"] / line["PostgreSQL"]))
    total = {server: sum(line[server] for line in lines)
             for server in lines[0] if server != "statement"}
    picks = {"lowest": ranked[0], "median": ranked[len(ranked) // 2], "highest": ranked[-1]}
    return statements([
        {"statement": f"all {len(lines)} queries", **total},
        *({**line, "statement": f"{line['statement']}, the {rank} ratio"}
          for rank, line in picks.items()),
    ])


def tenfold(lines: Lines) -> str:
    few, many = sorted({line["rows"] for line in lines})

    def row(statement: str) -> list[str]:
        cells = [statement]
        for key, unit in (("seconds", "s"), ("peak_megabytes", "MB")):
            small, large = (find(lines, statement=statement, rows=n)[key] for n in (few, many))
            cells += [amount(small, unit), amount(large, unit), times(large / small)]
        return cells

    return table(
        ["statement", f"{few:,} rows", f"{many:,} rows", "ratio", f"memory at {few:,}",
         f"at {many:,}", "ratio"],
        map(row, dict.fromkeys(line["statement"] for line in lines)),
    )


def catalogs(lines: Lines) -> str:
    sizes = sorted({line["tables"] for line in lines})
    cells = {(line["work"], line["tables"]): amount(line["ms"], "ms") for line in lines}
    works = dict.fromkeys(line["work"] for line in lines)
    return table(
        ["work", *(f"{size:,} tables" for size in sizes)],
        ([work, *(cells.get((work, size), "") for size in sizes)] for work in works),
    )


def drill(lines: Lines) -> str:
    return table(
        ["step", "MB of rows", "seconds", "MB a second", "the node's peak memory"],
        ([line["step"], number(line["megabytes"]), number(line["seconds"]),
          number(line["megabytes"] / line["seconds"]), amount(line["peak_megabytes"], "MB")]
         for line in lines),
    )


def growth(lines: Lines) -> str:
    audit = find(lines, figure="money that was lost, or transfers that failed")
    if audit["value"]:
        raise ValueError("money was lost, or a transfer failed")
    return figures([line for line in lines if line is not audit])


def commit_wait(lines: Lines) -> str:
    keys = ["one_group", "one_group_model", "two_groups", "two_groups_model", "strong_read",
            "stale_read"]
    return table(
        ["epsilon", "one group", "model", "two groups", "model", "strong read", "stale read"],
        ([f"{line['epsilon_us'] / 1000:g} ms", *(f"{line[f'{key}_us']:,.0f}" for key in keys)]
         for line in lines),
    )


def calls(lines: Lines) -> str:
    references = ("raw gRPC callback", "mutex and condition variable")
    return figures([line for line in lines if line.get("reference") in references])


def large_clusters(lines: Lines) -> str:
    """Shows a column for each size. A figure's name begins with its size, NODESxSHARDS_PER_NODE."""
    rows: dict[str, dict[str, str]] = {}
    for line in lines:
        size, name = line["figure"].split(": ")
        unit = "" if line["unit"] == "nodes" else line["unit"]
        rows.setdefault(name, {})[size.partition("x")[0]] = amount(line["value"], unit)
    sizes = list(rows["partners"])
    return table(
        ["figure", *(f"{nodes} nodes" for nodes in sizes)],
        ([name, *(cells[nodes] for nodes in sizes)] for name, cells in rows.items()),
    )
