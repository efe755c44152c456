"""Holds on history, exported snapshots and jobs, on three real nodes.

Usage: history_test.py ISOCHRON [TEST...]
"""

import os
import signal
import subprocess
import sys
import tempfile
import unittest
from concurrent.futures import ThreadPoolExecutor

from node_process import LIMIT, Node, start_cluster, until

ISOCHRON = sys.argv.pop(1)


def login(node):
    return ["-h", node.host, "-p", str(node.sql_port), "-U", "isochron"]


class ThreeNodes(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.folder = cls.enterClassContext(tempfile.TemporaryDirectory())
        cls.nodes = [Node(ISOCHRON, cls.folder, number) for number in (1, 2, 3)]
        for node in cls.nodes:
            cls.addClassCleanup(node.end)
        start_cluster(cls.nodes, "--keep-versions", "1")
        cls.sql = cls.nodes[0].sql

    def session(self, node):
        """Returns a function that runs a text in one session, and returns its rows and errors."""
        psql = self.enterContext(
            subprocess.Popen(
                ["psql", "-XqAt", *login(node)],
                stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
            )
        )

        def run(text):
            print(f"{text};\n\\echo done", file=psql.stdin, flush=True)
            output = ""
            while (line := psql.stdout.readline()) not in ("done\n", ""):
                output += line
            return output.strip()

        return run

    def refuses(self, text, message):
        self.assertRaisesRegex(RuntimeError, message, self.sql, text)

    def await_rows(self, query, *rows):
        until(query, lambda: self.sql(query) == list(rows), every=0.3)

    def gated_table(self, name):
        """Makes a table on which an index of gate(k) waits until the returned function runs."""
        self.sql(
            f"CREATE TABLE {name} AS SELECT generate_series(1, 1200) k;"
            "CREATE OR REPLACE FUNCTION gate(k int) RETURNS int IMMUTABLE LANGUAGE plpgsql AS"
            " 'BEGIN IF k = 1 THEN PERFORM pg_advisory_xact_lock(1); END IF; RETURN k; END'"
        )
        keeper = self.session(self.nodes[0])
        keeper("SELECT pg_advisory_lock(1)")
        return lambda: keeper("SELECT pg_sleep(1.5), pg_advisory_unlock(1)")


class Quick(ThreeNodes):
    def test_parallel_dump(self):
        self.sql("CREATE DATABASE copy")
        for name in "abc":
            self.sql(f"CREATE TABLE dumped_{name} AS SELECT generate_series(1, 100) k")
        dump = os.path.join(self.folder, "dump")
        for command in (
            ["pg_dump", "-j3", "-Fd", "-f", dump, "-t", "dumped_*"],
            ["pg_restore", "-d", "copy", dump],
        ):
            subprocess.run([*command, *login(self.nodes[1])], check=True, timeout=LIMIT)
        total = "\\c copy\nSELECT sum(k) FROM dumped_a NATURAL JOIN dumped_b NATURAL JOIN dumped_c"
        self.assertEqual("5050", self.session(self.nodes[0])(total))

    def test_another_node_imports_a_snapshot(self):
        self.sql("CREATE TABLE shared AS SELECT 1 v")
        exporter, importer = self.session(self.nodes[1]), self.session(self.nodes[2])
        modes = ["", "READ ONLY", "ISOLATION LEVEL REPEATABLE READ"]
        for run in (exporter, importer):
            run("SET isochron.isolation_levels = on")
        for seen, mode in enumerate(modes, 1):
            name = exporter(f"BEGIN {mode}; SELECT pg_export_snapshot()")
            take = f"SET TRANSACTION SNAPSHOT '{name}'"
            self.sql("UPDATE shared SET v = v + 1")
            for other in modes:
                self.assertEqual(str(seen), importer(f"BEGIN {other}; {take}; TABLE shared"))
                refusal = "concurrent update" if "REPEATABLE" in other else "read-only"
                self.assertIn(refusal, importer("DELETE FROM shared; ROLLBACK"))
            exporter("COMMIT")
        self.refuses(f"BEGIN; TABLE shared; {take}", "must be called before any query")
        self.refuses(take, "only be used in transaction blocks")
        self.assertIn("must have", importer(f"BEGIN ISOLATION LEVEL READ COMMITTED; {take}"))
        for name in ("", "x", "00000003-0000001B-1", "7FFFFFFF-FFFFFFFF-1"):
            self.refuses(f"BEGIN; SET TRANSACTION SNAPSHOT '{name}'", "invalid snapshot identifier")

    def test_retention_is_a_setting_of_the_database(self):
        name = "isochron.history_retention"
        self.assertEqual(["1s"], self.sql(f"SHOW {name}"))
        self.sql(f"ALTER DATABASE isochron SET {name} = '120min'")
        self.assertEqual(["2h"], self.nodes[1].sql(f"SHOW {name}"))
        self.sql(f"ALTER DATABASE postgres SET {name} = '3h'")
        self.assertEqual(["03:00:00"], self.sql("SELECT retention FROM isochron.history"))
        for value in ("3600", "'5ms'", "'soon'", "'-1h'"):
            self.refuses(f"ALTER DATABASE isochron SET {name} = {value}", name)
        self.refuses(f"SET {name} = '1h'", "Use ALTER DATABASE")
        self.refuses(f"ALTER ROLE ALL SET {name} = '1h'", "Use ALTER DATABASE")

    def test_an_index_build_pauses_resumes_and_cancels(self):
        pool = self.enterContext(ThreadPoolExecutor())
        for action, state in (("resume", "succeeded"), ("cancel", "cancelled")):
            open_gate = self.gated_table(action)
            build = pool.submit(self.nodes[1].sql, f"CREATE INDEX ON {action} (gate(k))")
            job = f"FROM isochron.jobs WHERE description LIKE '% on public.{action}'"
            self.await_rows(f"SELECT kind, state {job}", "index build|running")
            self.sql(f"SELECT isochron.pause_job(id) {job}")
            open_gate()
            self.assertRaises(TimeoutError, build.result, 0.5)
            self.sql(f"SELECT isochron.{action}_job(id) {job}")
            self.await_rows(f"SELECT state {job}", state)
            self.assertEqual(action == "cancel", "was cancelled" in str(build.exception()))
            self.refuses(f"SELECT isochron.pause_job(id) {job}", f"already in state {state}")

    def test_a_schema_job_reports_its_outcome(self):
        run = "SELECT isochron.await_job(isochron.start_job('{}'))".format
        self.sql(run("CREATE TABLE made (k int)"))
        self.refuses(run("CREATE TABLE made (k int)"), "already exists")
        self.refuses(run("COMMIT"), "not a schema change")
        self.refuses("SELECT isochron.cancel_job(-1)", "job -1 does not exist")
        self.refuses("SELECT isochron.drop_schedule('x')", "does not exist")

    def test_a_schema_job_is_cancelled_while_it_waits(self):
        self.gated_table("waiting")
        [job] = self.sql("SELECT isochron.start_job('CREATE INDEX ON waiting (gate(k))')")
        self.await_rows(f"SELECT state FROM isochron.jobs WHERE id > {job}", "running")
        self.sql(f"SELECT isochron.cancel_job({job})")
        self.refuses(f"SELECT isochron.await_job({job})", "was cancelled")


class Slow(ThreeNodes):
    def test_a_snapshot_holds_history_up_to_the_limit(self):
        self.sql("CREATE TABLE t AS SELECT 0 v")
        reader = self.session(self.nodes[1])
        self.assertEqual("0", reader("BEGIN READ ONLY; TABLE t"))
        write = "UPDATE t SET v = v + 1;"
        old_holds = "SELECT kind FROM isochron.history_holds WHERE age > '8s'"
        self.await_rows(write + old_holds, "snapshot")
        self.assertEqual("0", reader("TABLE t"))
        self.sql("ALTER DATABASE isochron SET isochron.history_hold_limit = '2s'")
        until("refusal", lambda: self.sql(write) or "history_hold_limit" in reader("TABLE t"), 0.5)
        self.sql("ALTER DATABASE isochron RESET isochron.history_hold_limit")

    def test_another_node_takes_a_job_over(self):
        open_gate = self.gated_table("moved")
        doomed = self.nodes[2]
        [job] = doomed.sql("SELECT isochron.start_job('CREATE INDEX i ON moved (gate(k))')")
        jobs = f"SELECT state FROM isochron.jobs WHERE id >= {job} ORDER BY id"
        self.await_rows(jobs, "running", "running")
        doomed.stop(signal.SIGKILL)
        open_gate()
        self.sql(f"SELECT isochron.await_job({job})")
        self.await_rows(jobs, "succeeded", "failed", "succeeded")
        self.assertEqual(["i"], self.sql("SELECT 'i'::regclass"))


if __name__ == "__main__":
    unittest.main()
