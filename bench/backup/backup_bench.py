"""Measures backups and change streams.

tools       backup and restore against pg_dump and pg_restore, and what clients lose beside backups;
            both pairs work on the same cluster, with pgbench's tables and one more index
increments  an empty increment, at two sizes of the data
stream      the lag of a stream over one far shard, and over a hundred
drill       load, back up, increment, restore and compare; it runs only if it is named, and needs
            about twice its size in TMPDIR for each node
"""

import argparse
import os
import re
import signal
import statistics
import subprocess
import sys
import tempfile
import time

for _folder in (".", "sql", "standbys", "../tests/cluster"):
    sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", _folder))
from backup_drill import drill  # noqa: E402
from change_costs import measure_increments, measure_stream  # noqa: E402
from reporting import Report  # noqa: E402
from servers import Isochron, pgbench  # noqa: E402


def seconds(*command: str) -> float:
    began = time.monotonic()
    subprocess.run(command, check=True, stdout=subprocess.DEVNULL)
    return time.monotonic() - began


def compare_tools(isochron: str, server: Isochron, folder: str, report: Report) -> None:
    login = ["-h", "127.0.0.1", "-p", str(server.port), "-U", server.user]
    scope = ["--database", "isochron", server.nodes[0].sql_address]
    place, dump = f"{folder}/full", f"{folder}/dump"
    server.psql("CREATE DATABASE dumped")
    saving = (seconds(isochron, "backup", "--to", place, "--hurry", *scope),
              seconds("pg_dump", *login, "-Fc", "-f", dump, "isochron"))
    loading = (seconds(isochron, "restore", "--from", place, "--into-database", "copy", *scope),
               seconds("pg_restore", *login, "-d", "dumped", dump))
    report.record("back up", saving[0], "s", against=("pg_dump", saving[1]))
    report.record("restore", loading[0], "s", against=("pg_restore", loading[1]))


def rate(server: Isochron, length: int) -> float:
    output = pgbench(server, "-n", "-N", "-c", "8", "-T", str(length), "--max-tries", "10")
    return float(re.findall(r"tps = ([\d.]+)", output)[0])


def measure_loss(server: Isochron, folder: str, length: int, report: Report) -> None:
    """Alternates between clients alone, and clients beside one full backup after the other."""
    backups = f"SELECT isochron.backup('{folder}/busy') FROM generate_series(1, 1000)"
    client = ["psql", "-h", "127.0.0.1", "-p", str(server.port), "-U", server.user, "-c", backups]
    rate(server, length)  # The caches fill.
    alone, beside = [rate(server, length)], []
    for _ in range(2):
        with subprocess.Popen(client, stderr=subprocess.DEVNULL) as running:
            beside.append(rate(server, length))
            assert running.poll() is None, "a backup has failed"
            running.send_signal(signal.SIGINT)
        alone.append(rate(server, length))
    for name, rates in {"alone": alone, "beside backups": beside}.items():
        print(f"transactions/s {name}:", ", ".join(f"{each:.0f}" for each in rates))
    report.record("the clients' transactions beside backups", statistics.mean(beside), "1/s",
                  against=("without backups", statistics.mean(alone)))


def measure_tools(
    options: argparse.Namespace, server: Isochron, folder: str, report: Report
) -> None:
    pgbench(server, "-i", "-I", "dtpg", "-s", str(options.scale))
    server.psql("CREATE INDEX ON pgbench_accounts (bid)")
    print(f"{server.name}, {options.scale * 100_000:,} rows")
    compare_tools(options.isochron, server, folder, report)
    if options.seconds:
        measure_loss(server, folder, options.seconds, report)


def run_part(part: str, options: argparse.Namespace, folder: str, report: Report) -> None:
    if part == "stream":
        measure_stream(options.isochron, folder)
        return
    flags = ["--cache", str(options.cache)] if options.cache else []
    server = Isochron(options.isochron, folder, options.nodes, *flags)
    try:
        if part == "tools":
            measure_tools(options, server, folder, report)
        elif part == "increments":
            measure_increments(server, folder, options.scale * 100_000)
        else:
            report.lines += drill(server, folder, options.gigabytes)
    finally:
        server.end()


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("isochron")
    parser.add_argument("--part", action="append", help="repeatable",
                        choices=["tools", "increments", "stream", "drill"])
    parser.add_argument("--nodes", type=int, default=3, choices=[1, 3])
    parser.add_argument("--scale", type=int, default=3, help="in units of 100,000 rows")
    parser.add_argument("--seconds", type=int, default=4, help="of each run of the clients, or 0")
    parser.add_argument("--gigabytes", type=float, default=1, help="of the drill's rows")
    parser.add_argument("--cache", type=int, help="megabytes of each node's cache of rows")
    parser.add_argument("--json", help="write the figures of tools and drill to this file")
    options = parser.parse_args()
    report = Report()
    for part in options.part or ["tools", "increments", "stream"]:
        with tempfile.TemporaryDirectory() as folder:
            run_part(part, options, folder, report)
    report.finish(options.json)


if __name__ == "__main__":
    main()
