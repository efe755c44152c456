"""Derives the README's figures and their conditions from the manual, so that both always agree."""

import re

from tables import CONDITIONS, paragraph, table

# The workloads that the README shows, each with its name there.
WORKLOADS = {
    "write": "single-row updates",
    "read-write": "sysbench read-write",
    "tpcb": "TPC-B",
    "tpcc": "TPC-C mix",
}
UNCACHED = "sysbench's read-write transactions"  # A figure of the section real-size.
_BUILD = re.compile(r"Release (\S+),.*? preset (`[^`]+`), on (\d+) cores", re.DOTALL)


def section(page: str, name: str) -> str:
    return page.partition(f"<!-- scripts/bench page {name} -->")[2].partition("<!-- end")[0]


def rows(text: str, heading: str) -> dict[str, dict[str, str]]:
    """Returns the cells of the table whose first column has this heading, by row and column."""
    found = re.search(rf"(?m)^\| {re.escape(heading)} \|.*(?:\n\|.*)+", text)
    if not found:
        return {}
    headings, _, *body = (
        [cell.strip() for cell in line.split("|")[1:-1]] for line in found[0].splitlines()
    )
    return {cells[0]: dict(zip(headings, cells, strict=True)) for cells in body}


def first(pattern: str | re.Pattern[str], text: str) -> re.Match[str]:
    if found := re.search(pattern, text):
        return found
    raise ValueError(f"the page has nothing like '{pattern}' for the README")


def ratio(cell: str) -> str:
    """Returns the cell's range, or its ratio if it has none."""
    if found := re.search(r"\(([\d.]+–[\d.]+)\)", cell):
        return f"{found[1]}x"
    return first(r"[\d.]+x", cell)[0]


def more_nodes(scaling: str) -> str:
    """Compares the rate of six real nodes after spreading with that before, in each run."""

    def gain(work: str) -> str:
        row = rows(scaling, "work on six nodes")[work]
        before, after = (
            [float(run.replace(",", "")) for run in row[column].split(";")]
            for column in ("first 10 s, in one shard", "plain")
        )
        gains = sorted({f"{new / old:.1f}" for old, new in zip(before, after, strict=True)})
        return "–".join(gains) + "x"

    preset = first(r"preset (`[^`]+`)", scaling)[1]
    return (
        "[Spreading](docs/reference/scaling.md#real-nodes) one shard over six nodes, each with an"
        f" eighth of a core, gives {gain('tenants, two runs')} the rate if each tenant's clients"
        f" use one node, and {gain('transfers')} for random transfers (preset {preset})."
    )


def figures(page: str, scaling: str) -> str:
    """Returns the conditions, the table, and what more nodes give."""
    small, large = section(page, "small-transactions"), section(page, "real-size")
    release, preset, cores = first(_BUILD, small).groups()
    conditions = " ".join(first(rf"(?s){CONDITIONS}(.*?)\n\n", small)[1].split())
    sentence = (
        "These [rates](docs/reference/performance.md) through SQL compare three nodes with"
        f" PostgreSQL and two synchronous standbys, on {cores} shared cores and one disk (release"
        f" {release}, preset {preset}). {conditions}"
    )
    leader, spread = rows(small, "clients on the leader"), rows(small, "clients on all nodes")
    body = [
        [name, *(ratio(one[f"`{work}`"]["rate"]) for one in (leader, spread))]
        for work, name in WORKLOADS.items() if f"`{work}`" in leader
    ]
    if uncached := rows(large, "figure").get(UNCACHED):
        name = "[read-write, ten times the cache](docs/reference/performance.md#real-sizes)"
        if (other := first(_BUILD, large).groups()) != (release, preset, cores):
            name += f" ({other[0]}, {other[1]})"
        body.append([name, ratio(uncached["ratio"]), ""])
    rates = table(["rate against PostgreSQL's", "clients on the leader", "on all nodes"], body)
    return "\n\n".join([paragraph(sentence), rates, paragraph(more_nodes(scaling))])
