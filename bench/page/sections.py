"""The measured sections of docs/operate/performance.md: what each runs, needs and shows."""

import os
import shutil
import sys
from dataclasses import dataclass, field
from pathlib import Path
from typing import Callable

sys.path[:0] = [str(Path(__file__).resolve().parents[1] / name) for name in ("sql", "profile")]
import tables  # noqa: E402
from servers import PostgreSql  # noqa: E402
from tables import Lines, find, times  # noqa: E402

Writer = Callable[[Lines], str]


@dataclass(frozen=True)
class Peer:
    needs: str
    find: Callable[[], str | None]


POSTGRESQL = Peer("root and Debian's package postgresql", PostgreSql.binaries)
PGVECTOR = Peer("PGVECTOR_BIN, the folder of the programs of a PostgreSQL with pgvector",
                lambda: os.environ.get("PGVECTOR_BIN"))
SYSBENCH = Peer("Debian's package sysbench", lambda: shutil.which("sysbench"))
PERF = Peer("Debian's package linux-perf", lambda: shutil.which("perf"))
HAPROXY = Peer("Debian's package haproxy", lambda: shutil.which("haproxy"))
ETCD = Peer("Debian's package etcd-server", lambda: shutil.which("etcd"))


@dataclass(frozen=True)
class Section:
    benchmark: str  # A name that scripts/bench or `isochron bench` takes.
    arguments: str = ""
    table: Writer = tables.figures
    peers: tuple[Peer, ...] = ()
    # The rows of the README's table that this section measures, by their first cell.
    headlines: dict[str, Writer] = field(default_factory=dict)


def rate_of(work: str) -> Writer:
    return lambda lines: times(find(lines, work=work, server="serializable")["ratio"])


def fail_over(lines: Lines) -> str:
    return f"{find(lines, figure='fail-over after kill -9, worst of 3')['value'] / 1000:.1f} s"


# The sections run in this order. Commit latencies come first, because a disk is slower for a while
# after heavy writes.
SECTIONS = {
    "commit-wait": Section(
        "commit-wait", "--commits 200", tables.commit_wait,
        headlines={
            "a commit with a clock uncertainty of 1 ms":
                lambda lines: f"{find(lines, epsilon_us=1000)['one_group_us'] / 1000:.1f} ms",
        },
    ),
    "transactions": Section(
        "transactions", "--seconds 1 --clients 64", peers=(ETCD,),
        headlines={
            "transfers across shards, against three etcd members":
                lambda lines: times(find(lines, reference="etcd x 3, the same transfers")["ratio"]),
        },
    ),
    "paxos": Section(
        "paxos", "--seconds 1 --groups 3000 --proposals 1000000 --megabytes 512", peers=(ETCD,),
        headlines={"the next commit after `kill -9` of a leader": fail_over},
    ),
    "small-transactions": Section(
        "standbys",
        f"--only {','.join(tables.WORKLOADS)} --levels serializable,proxies,all-nodes,deferred"
        " --seconds 2 --rounds 6 --warm-up 5 --rest 10 --scale 10 --rows 100000 --warehouses 1"
        " --budget",
        tables.small_transactions, (POSTGRESQL, SYSBENCH, PERF, HAPROXY),
        {
            "single-row updates, against PostgreSQL with two synchronous standbys":
                rate_of("write"),
            "sysbench's read-write transactions, against the same": rate_of("read-write"),
            "pgbench's TPC-B, against the same": rate_of("tpcb"),
            "a TPC-C mix, against the same": rate_of("tpcc"),
        },
    ),
    "own-cores": Section(
        "standbys",
        f"--only {','.join(tables.WORKLOADS)} --levels serializable,all-nodes --own-cores"
        " --seconds 2 --rounds 8 --warm-up 5 --rest 10 --scale 10 --rows 100000 --warehouses 1",
        tables.own_cores, (POSTGRESQL, SYSBENCH),
    ),
    "growth": Section("shards", "--only growth", tables.growth),
    "statement-cost": Section("sessions", "--only cost"),
    "large-tables": Section("sql", "--only large --rows 2000000", tables.statements, (POSTGRESQL,)),
    "tpch": Section("sql", "--only tpch --scale 0.1", tables.tpch, (POSTGRESQL,)),
    "tpch-large": Section("sql", "--only tpch --scale 1", tables.tpch, (POSTGRESQL,)),
    "tenfold": Section("bulk", "--only tenfold --rows 400000", tables.tenfold),
    "beside": Section("bulk", "--only beside --rows 300000 --scale 4 --seconds 3 --rounds 2"),
    "catalogs": Section("sql", "--only catalog --tables 2000", tables.catalogs),
    "vectors": Section("vectors", peers=(POSTGRESQL, PGVECTOR)),
    "following": Section("following", peers=(POSTGRESQL,)),
    "sharing": Section("sessions", "--only cores,neighbours"),
    "serial": Section("sessions", "--only serial"),
    "loops": Section("loops"),
    "calls": Section("runtime", table=tables.calls),
    "backup": Section("backup", "--part tools --nodes 3 --scale 3 --seconds 4"),
    "drill": Section("backup", "--part drill --nodes 1 --gigabytes 1 --cache 128", tables.drill),
    "moves": Section("shards", "--only leads,splits"),
    "idle-shards": Section("shards", "--only idle"),
    "large-clusters": Section("scale", table=tables.large_clusters),
}
