"""Runs unmodified clients against a node: psql, pgbench, psycopg2 and node-postgres.

Usage: clients_test.py ISOCHRON [TEST...]

Clients that are not installed are skipped. To regenerate psql's expected output:
clients_test.py ISOCHRON --rewrite
"""

import os
import re
import shutil
import subprocess
import sys
import tempfile
import unittest

from node_process import LIMIT, Node

ISOCHRON = sys.argv.pop(1)
REWRITE = "--rewrite" in sys.argv
CLIENTS = os.path.join(os.path.dirname(os.path.abspath(__file__)), "clients")
# Debian's Python has Debian's psycopg2.
PYTHON = next(
    (
        python
        for python in ("/usr/bin/python3", sys.executable)
        if subprocess.run(
            [python, "-c", "import psycopg2"], capture_output=True, check=False
        ).returncode
        == 0
    ),
    None,
)
NODE_JS = shutil.which("node")
HAS_NODE_POSTGRES = (
    NODE_JS
    and subprocess.run(
        [NODE_JS, "-e", "require('pg')"], capture_output=True, check=False
    ).returncode
    == 0
)


class Clients(unittest.TestCase):
    def setUp(self):
        self.folder = tempfile.TemporaryDirectory()
        self.node = Node(ISOCHRON, self.folder.name, 1)
        self.node.start()

    def tearDown(self):
        self.node.stop()
        self.folder.cleanup()

    def run_client(self, *command, **options):
        """Runs a client, checks that it succeeds, and returns its output."""
        done = subprocess.run(
            command,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            timeout=2 * LIMIT,
            check=False,
            **options
        )
        self.assertEqual(0, done.returncode, done.stdout)
        return done.stdout

    @unittest.skipUnless(shutil.which("psql"), "psql is not installed")
    def test_psql(self):
        """psql's output matches PostgreSQL's, except for features that only one server has."""
        told = os.path.join(CLIENTS, "psql.out")
        with open(os.path.join(CLIENTS, "psql.sql"), encoding="utf-8") as script:
            shown = self.run_client(
                "psql", "-X", "-q", "-a", "-h", "127.0.0.1", "-p", str(self.node.sql_port),
                "-U", "isochron", stdin=script,
                env={**os.environ, "PGTZ": "UTC", "LC_ALL": "C.UTF-8"},
            )
        shown = re.sub(r'at port "\d+"', 'at port "PORT"', shown)
        if REWRITE:
            with open(told, "w", encoding="utf-8") as out:
                out.write(shown)
        with open(told, encoding="utf-8") as out:
            self.maxDiff = None
            self.assertEqual(out.read(), shown)

    @unittest.skipUnless(shutil.which("pgbench"), "pgbench is not installed")
    def test_pgbench(self):
        def pgbench(*arguments):
            return self.run_client(
                "pgbench",
                "-h",
                "127.0.0.1",
                "-p",
                str(self.node.sql_port),
                "-U",
                "isochron",
                *arguments,
                "isochron"
            )

        pgbench("-i", "-q")
        for mode in ("simple", "extended", "prepared"):
            with self.subTest(mode=mode):
                told = pgbench(
                    "--protocol", mode, "--client", "4", "--transactions", "25",
                    "--max-tries", "100",
                )
                self.assertIn("number of transactions actually processed: 100/100", told)
                told = pgbench(
                    "--protocol", mode, "--no-vacuum", "--select-only", "--client", "4",
                    "--transactions", "250",
                )
                self.assertIn("number of transactions actually processed: 1000/1000", told)
        # Only the last TPC-B run's rows remain, because each run first empties the history.
        self.assertEqual(["100"], self.node.sql("SELECT count(*) FROM pgbench_history"))
        self.assertEqual(
            ["t"],
            self.node.sql(
                "SELECT (SELECT sum(abalance) FROM pgbench_accounts) = (SELECT sum(bbalance) FROM"
                " pgbench_branches)   AND (SELECT sum(tbalance) FROM pgbench_tellers) = (SELECT"
                " sum(bbalance) FROM pgbench_branches)"
            ),
        )

    @unittest.skipUnless(PYTHON, "psycopg2 is not installed (Debian: python3-psycopg2)")
    def test_psycopg2(self):
        self.run_client(
            PYTHON, "-B", os.path.join(CLIENTS, "psycopg2_client.py"), str(self.node.sql_port)
        )

    @unittest.skipUnless(HAS_NODE_POSTGRES, "node-postgres is not installed (Debian: node-pg)")
    def test_node_postgres(self):
        self.run_client(
            NODE_JS, os.path.join(CLIENTS, "node_postgres_client.js"), str(self.node.sql_port)
        )


if __name__ == "__main__":
    unittest.main(argv=[argument for argument in sys.argv if argument != "--rewrite"])
