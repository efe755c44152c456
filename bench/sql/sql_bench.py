"""What a statement costs in processor time, beside PostgreSQL's on the same machine, in turns.

Usage: sql_bench.py ISOCHRON [--only NAME,...] [--clients N] [--rounds N] [--json FILE]

pgbench sends prepared statements; what is counted is the time that the servers' processes ran, by the kernel's account, for
each transaction. So other work on the machine changes little, which it would of rates. PostgreSQL is one server, which syncs each
commit; without its Debian package (postgresql), or without root to start it, its columns stay empty.
"""

import argparse
import json
import os
import shutil
import statistics
import subprocess
import sys
import tempfile

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from servers import Isochron, PostgreSql, pgbench  # noqa: E402

ROWS = 100_000  # pgbench's accounts at scale 1.
SCALE = 4
# Name: (what pgbench is to run, transactions of a round).
STATEMENTS = {
    "select": (["-S"], 40_000),
    "update": (f"\\set id random(1, {SCALE * ROWS})\nUPDATE pgbench_accounts SET abalance = abalance + 1 WHERE aid = :id;\n", 8_000),
    "insert": ("\\set id random(1, 1000000000000)\nINSERT INTO notes VALUES (:id, 'a note') ON CONFLICT DO NOTHING;\n", 8_000),
    "tpcb": (["-b", "tpcb-like"], 4_000),
}


def processor_seconds(pids):
    """Of these processes, and of those children of theirs that have ended."""
    ticks = 0
    for pid in pids:
        try:
            with open(f"/proc/{pid}/stat", encoding="ascii") as stat:
                ticks += sum(int(field) for field in stat.read().rpartition(")")[2].split()[11:15])
        except FileNotFoundError:
            pass  # A worker that has just ended: its parent counts it.
    return ticks / os.sysconf("SC_CLK_TCK")


def measure(server, work, transactions, clients):
    """Microseconds of processor for one transaction."""
    with tempfile.NamedTemporaryFile("w", suffix=".sql") as script:
        if isinstance(work, str):
            script.write(work)
            script.flush()
            work = ["-f", script.name]
        before = processor_seconds(server.processes())
        pgbench(server, "-n", "-M", "prepared", "--max-tries", "100", "-c", str(clients), "-t", str(transactions // clients), *work)
        return (processor_seconds(server.processes()) - before) * 1e6 / transactions


def main():
    parser = argparse.ArgumentParser(description=__doc__.partition("\n")[0])
    parser.add_argument("isochron")
    parser.add_argument("--only", default=",".join(STATEMENTS), help="%(default)s")
    parser.add_argument("--clients", type=int, default=16)
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--json", help="a file for the figures")
    flags = parser.parse_args()
    names = flags.only.split(",")
    for name in names:
        if name not in STATEMENTS:
            parser.error(f"there is no statement '{name}'; there are: {', '.join(STATEMENTS)}")
    if not shutil.which("pgbench"):
        parser.error("pgbench is not installed (Debian: postgresql-contrib)")
    with tempfile.TemporaryDirectory() as folder:
        servers = []
        try:
            for count in (1, 3):
                os.mkdir(os.path.join(folder, str(count)))
                servers.append(Isochron(os.path.abspath(flags.isochron), os.path.join(folder, str(count)), count))
            if PostgreSql.binaries():
                servers.append(PostgreSql(folder))
            for server in servers:
                pgbench(server, "-i", "-q", "-s", str(SCALE))
                subprocess.run(["psql", "-q", "-h", "127.0.0.1", "-p", str(server.port), "-U", server.user, "-c",
                                "CREATE TABLE notes (id bigint PRIMARY KEY, text text)", server.user], check=True)
            figures = report(servers, names, flags)
        finally:
            for server in servers:
                server.end()
    if flags.json:
        with open(flags.json, "w", encoding="utf-8") as out:
            json.dump(figures, out, indent=2)


def report(servers, names, flags):
    print("microseconds of processor for a transaction, all processes of a server together; medians")
    print(f"{'':8}" + "".join(f"{server.name:>14}" for server in servers))
    figures = []
    for name in names:
        work, transactions = STATEMENTS[name]
        samples = [[measure(server, work, transactions, flags.clients) for server in servers] for _ in range(flags.rounds)]
        medians = [statistics.median(column) for column in zip(*samples)]
        print(f"{name:8}" + "".join(f"{value:14.1f}" for value in medians), flush=True)
        figures.append({"statement": name, **{server.name: value for server, value in zip(servers, medians)}})
    return figures


if __name__ == "__main__":
    main()
