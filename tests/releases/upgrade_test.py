"""Follows docs/operate/upgrading.md under the bank: three nodes go up, back, up, and finalize.

Usage: upgrade_test.py ISOCHRON FOLDER RELEASE [TEST...]

RELEASE is the number of the release that the cluster comes from. It is built in FOLDER, unless
FOLDER/isochron-RELEASE exists, or ISOCHRON_PREVIOUS_RELEASE names its executable. That variable may
name several, separated by colons. The test is skipped if it has to build, and git lacks the commit.
"""

import os
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import unittest
import urllib.request
from pathlib import Path

import features
from node_process import LIMIT, Node, start_cluster, until

NEW, FOLDER, PREVIOUS = sys.argv.pop(1), Path(sys.argv.pop(1)), sys.argv.pop(1)
COMMIT, LEVEL = {
    "0.1.0": ("487edb9", 1), "0.2.0": ("f4f406f6", 2), "0.3.0": ("8d991679", 3)}[PREVIOUS]
REPOSITORY = Path(__file__).parents[2]
SKIPPED = 77


def previous_release():
    for named in filter(None, os.environ.get("ISOCHRON_PREVIOUS_RELEASE", "").split(":")):
        if run(named, "--version")[1].split()[1] == PREVIOUS:
            return named
    executable, source = FOLDER / f"isochron-{PREVIOUS}", FOLDER / COMMIT
    if not executable.exists():
        tree = subprocess.run(["git", "-C", REPOSITORY, "archive", COMMIT], capture_output=True)
        if tree.returncode != 0:
            print(f"skipped: no source of release {PREVIOUS}: {tree.stderr.decode()}")
            sys.exit(SKIPPED)
        source.mkdir(parents=True, exist_ok=True)
        subprocess.run(["tar", "-x"], input=tree.stdout, cwd=source, check=True)
        jobs = subprocess.check_output([sys.executable, REPOSITORY / "cmake/jobs.py"], text=True)
        # The test needs the release's behaviour and not its speed, so nothing is optimised.
        for command in (["--preset", "release", "-DBUILD_TESTING=OFF",
                         "-DCMAKE_CXX_FLAGS_RELEASE=-O0 -g0", "-DISOCHRON_OPTIMISE_QUICKLY=OFF"],
                        ["--build", "build/release", "--target", "isochron",
                         "--parallel", jobs.strip()]):
            subprocess.run(["cmake", *command], cwd=source, check=True)
        (source / "build/release/cli/isochron").rename(executable)
        shutil.rmtree(source)
    return str(executable)


def run(*arguments):
    done = subprocess.run(arguments, capture_output=True, text=True, timeout=LIMIT, check=False)
    return done.returncode, done.stdout + done.stderr


def ready(node):
    direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    try:
        with direct.open(f"http://{node.host}:{node.ports[2]}/readyz", timeout=LIMIT):
            return True
    except OSError:
        return False


def files_of(node):
    return {path: path.read_bytes() for path in Path(node.data).rglob("*") if path.is_file()}


class Upgrade(unittest.TestCase):
    def setUp(self):
        self.folder = self.enterContext(tempfile.TemporaryDirectory())
        self.nodes = [self.node(OLD, number) for number in (1, 2, 3)]
        start_cluster(self.nodes)
        self.bank = self.enterContext(subprocess.Popen(
            [OLD, "bank", "--at", ",".join(node.sql_address for node in self.nodes),
             "--clients", "2", "--duration", "3600s"], stdout=subprocess.PIPE, text=True))
        self.addCleanup(self.bank.kill)
        self.wait_for_transfers(self.nodes[0])

    def node(self, isochron, number):
        node = Node(isochron, self.folder, number)
        self.addCleanup(node.end)
        return node

    def wait_for_transfers(self, node):
        def count():
            self.assertIsNone(self.bank.poll(), "the bank has ended")
            try:
                return int(node.sql("SELECT count(*) FROM bank_transfers")[0])
            except RuntimeError:
                return 0
        until("a transfer", count)
        before = count()
        until("more transfers", lambda: count() > before + 20)

    def replace(self, node, isochron):
        self.assertEqual(0, node.stop())
        node.isochron = isochron
        node.start()
        until("the node is ready", lambda: ready(node))
        until("all nodes are live", lambda: node.sql(
            "SELECT node FROM isochron.nodes WHERE NOT live") == [])
        self.wait_for_transfers(node)

    def check_refusal(self, at, *in_the_way):
        status, output = run(NEW, "finalize", at.sql_address)
        self.assertEqual(1, status, output)
        for node in self.nodes:
            named = f"node {node.number} at {node.address} runs release {PREVIOUS}" in output
            self.assertEqual(node in in_the_way, named, output)

    def check_versions(self, at):
        expected = [run(node.isochron, "--version")[1].split()[1] for node in self.nodes]
        until(f"the versions {expected}",
              lambda: at.sql("SELECT version FROM isochron.nodes ORDER BY node") == expected)

    def check_roles_and_comments(self):
        for node in self.nodes:
            self.assertEqual(["by new|by old|of_old|2"], node.sql(
                "SELECT obj_description(oid), col_description(oid, 1), pg_get_userbyid(relowner), "
                "(SELECT count(*) FROM pg_roles WHERE rolname LIKE 'of%') "
                "FROM pg_class WHERE relname = 'mixed'"))

    def check_transaction_shapes(self, at):
        """Before level 3, nodes count no transactions. Their statements must not pass for them."""
        at.sql("BEGIN; SELECT 1 AS shaped; COMMIT")
        self.assertEqual(["1|0"], at.sql(
            "SELECT count(*) FILTER (WHERE query LIKE '%shaped%'), "
            "count(*) FILTER (WHERE cardinality(queryids) = 0) FROM isochron.transaction_shapes"))

    def check_old_release_is_locked_out(self):
        first, _, last = self.nodes
        last.stop()
        before = files_of(last)
        last.isochron = OLD
        for command in (last.command(), [OLD, "repair", "--data", last.data]):
            status, output = run(*command)
            self.assertEqual(2, status)
            self.assertIn("was written by a later version of isochron" if LEVEL == 1
                          else f"which release {PREVIOUS} cannot read", output)
        self.assertTrue(before == files_of(last), "the refused release changed the directory")
        last.isochron = NEW
        last.start()
        status, output = run(*self.node(OLD, 5).command("--join", first.address))
        self.assertEqual(2, status)
        self.assertIn(f"which release {PREVIOUS} cannot read: install a later release", output)

    def test_up_back_up_finalize(self):
        first, second, third = self.nodes
        self.assertIn(f"release {PREVIOUS}", run(NEW, "finalize", first.sql_address)[1])
        self.assertIn("● leads   ○ has a replica\n", run(NEW, "shards", first.sql_address)[1])
        self.replace(first, NEW)
        self.check_versions(first)
        self.check_refusal(first, second, third)
        self.check_transaction_shapes(first)
        first.sql("CREATE TABLE mixed (id int PRIMARY KEY) WITH (split_at = '(5)')")
        first.sql("CREATE ROLE of_new; COMMENT ON TABLE mixed IS 'by new'")
        second.sql("CREATE ROLE of_old; COMMENT ON COLUMN mixed.id IS 'by old'")
        first.sql("ALTER TABLE mixed OWNER TO of_old")
        self.check_roles_and_comments()
        for node in (second, third):
            self.replace(node, NEW)
        self.check_versions(first)
        third.sql("INSERT INTO mixed VALUES (1), (9); CREATE INDEX ON mixed ((-id))")

        self.replace(third, OLD)
        self.check_versions(first)
        self.check_refusal(first, third)
        for node in (second, first):
            self.replace(node, OLD)
        self.assertEqual(["9"], first.sql("SELECT id FROM mixed WHERE -id = -9"))

        for node in self.nodes:
            self.replace(node, NEW)
        # The previous release can still join. While it is down, it blocks the finalize.
        joiner = self.node(OLD, 4)
        joiner.start("--join", first.address)
        joiner.stop()
        status, output = run(NEW, "finalize", first.sql_address)
        self.assertEqual((1, True), (status, f"node 4 at {joiner.address}" in output), output)
        first.sql("SELECT isochron.remove_node(4)")

        self.assertEqual([str(LEVEL)], first.sql("SELECT level FROM isochron.cluster_level"))
        status, output = run(NEW, "finalize", second.sql_address)
        self.assertEqual((0, True), (status, "is now at level" in output), output)
        for node in self.nodes:
            self.assertEqual(["t"], node.sql(
                "SELECT level = newest_level FROM isochron.cluster_level"))
        first.sql("CREATE TABLE finalized ()")
        self.check_roles_and_comments()
        self.check_old_release_is_locked_out()
        self.wait_for_transfers(third)
        self.bank.send_signal(signal.SIGINT)
        report = self.bank.communicate(timeout=LIMIT)[0]
        self.assertEqual(0, self.bank.returncode, report)


class Definitions(unittest.TestCase):
    """What a new node stores before the finalize, a node of the previous release can use."""

    def setUp(self):
        self.folder = self.enterContext(tempfile.TemporaryDirectory())
        nodes = [Node(OLD, self.folder, number) for number in (1, 2, 3)]
        for node in nodes:
            self.addCleanup(node.end)
        start_cluster(nodes)
        self.new, self.old = nodes[2], nodes[0]
        self.new.stop()
        self.new.isochron = NEW
        self.new.start()
        until("the node is ready", lambda: ready(self.new))

    @staticmethod
    def accepted(node, pattern, queries):
        """Returns the queries with which the statements of `pattern` succeed."""
        done = subprocess.run(
            ["psql", "-Xq", "-h", node.host, "-p", str(node.sql_port), "-U", "isochron", "-f", "-"],
            input="".join(pattern.format(query) + "\n" for query in queries),
            capture_output=True, text=True, timeout=10 * LIMIT, check=True)
        failed = {int(line) for line in re.findall(r"<stdin>:(\d+): ERROR", done.stderr)}
        return [query for line, query in enumerate(queries, 1) if line not in failed]

    def test_no_view_uses_what_the_previous_release_lacks(self):
        queries = self.new.sql("""
            SELECT format('SELECT %I.%I(%s)%s', nspname, proname, (
                     SELECT string_agg('NULL::' || type::regtype, ', ')
                     FROM unnest(proargtypes::oid[]) type),
                   CASE prokind WHEN 'w' THEN ' OVER ()' END)
            FROM pg_proc JOIN pg_namespace n ON n.oid = pronamespace
            UNION SELECT format('SELECT NULL::%s::text', oid::regtype) FROM pg_type
            UNION SELECT format('SELECT %I FROM %s', attname, attrelid::regclass) FROM pg_attribute
            """)
        create = "BEGIN; CREATE VIEW v AS {}; ROLLBACK;"
        stored = self.accepted(self.new, create, queries)
        self.assertGreater(len(stored), 2900)  # The previous release knows about so many.
        known = self.accepted(self.old, "PREPARE p AS {}; DEALLOCATE ALL;", stored)
        self.assertEqual([], sorted(set(stored) - set(known)))
        if LEVEL >= 3:  # Nor is a view refused that the previous release stores.
            refused = sorted(set(queries) - set(stored))
            self.assertEqual([], self.accepted(self.old, create, refused))

    def test_a_star_means_the_columns_of_the_previous_release(self):
        views = self.old.sql("SELECT oid::regclass FROM pg_class "
                             "WHERE relnamespace = 'isochron'::regnamespace")
        self.assertIn("isochron.shards", views)
        queries = [pattern.format(view) for view in views for pattern in (
            "TABLE {}", "SELECT v.* FROM {} v", "SELECT (v).* FROM {} v",
            "SELECT * FROM {0} a NATURAL JOIN (TABLE {0}) b")]
        columns = "SELECT attname FROM pg_attribute WHERE attrelid = 'v'::regclass AND attnum > 0"
        # A natural join cannot compare columns of type json.
        valid = self.accepted(self.old, "PREPARE p AS {}; DEALLOCATE ALL;", queries)
        self.assertEqual([], [query for query in set(queries) - set(valid) if "JOIN" not in query])
        for query in valid:
            expected = self.old.sql(f"BEGIN; CREATE VIEW v AS {query}; {columns}; ROLLBACK")
            self.assertEqual(expected, self.new.sql(
                f"BEGIN; CREATE VIEW v AS {query}; {columns}; ROLLBACK"), query)
        self.new.sql("""CREATE VIEW v AS TABLE isochron.nodes;
                        CREATE MATERIALIZED VIEW m AS TABLE isochron.nodes""")
        self.assertEqual(["3|3"], self.old.sql(
            "REFRESH MATERIALIZED VIEW m; SELECT (SELECT count(*) FROM v), count(*) FROM m"))
        # A table stores no definition, so it has the columns that a query shows.
        self.new.sql("CREATE TABLE t AS TABLE isochron.nodes; INSERT INTO t TABLE isochron.nodes")

    def check_features(self, maker, user):
        features.create(maker, LEVEL)
        place = f"{self.folder}/backups"
        maker.sql(f"SELECT isochron.backup('{place}', database => 'app')")
        features.use(user, LEVEL)
        user.sql(f"SELECT isochron.restore('{place}', into_database => 'copy')")
        features.use(maker, LEVEL, "copy")

    @unittest.skipIf(LEVEL < 2, "the release lacks these features")
    def test_the_previous_release_uses_new_objects_and_backups(self):
        self.check_features(self.new, self.old)

    @unittest.skipIf(LEVEL < 2, "the release lacks these features")
    def test_this_release_uses_old_objects_and_backups(self):
        self.check_features(self.old, self.new)

    def test_each_release_follows_the_renames_of_the_other(self):
        self.new.sql("""
            SET timezone = 'Asia/Tokyo'; CREATE SCHEMA a; CREATE TYPE mood AS ENUM ('sad');
            CREATE TABLE t (id serial PRIMARY KEY, v mood DEFAULT 'sad' CHECK (v >= 'sad'),
                            at timestamptz DEFAULT '2024-01-01');
            CREATE TABLE a.t (id int, v text); INSERT INTO a.t VALUES (1, 'other');
            CREATE VIEW j AS SELECT a.t.v AS theirs, public.t.v, at FROM t JOIN a.t USING (id)""")
        self.old.sql("INSERT INTO t DEFAULT VALUES")
        for node, change in ((self.new, "TYPE mood RENAME VALUE 'sad' TO 'blue'"),
                             (self.new, "TABLE t RENAME id TO key"),
                             (self.old, "TABLE t RENAME v TO w"),
                             (self.old, "TABLE a.t RENAME TO u"),
                             (self.new, "SEQUENCE t_id_seq RENAME TO ids"),
                             (self.new, "TYPE mood SET SCHEMA a")):
            node.sql(f"ALTER {change}")
            for reader in (self.old, self.new):
                self.assertEqual(["other|blue|2023-12-31 15:00:00+00"], reader.sql(
                    "SET timezone = UTC; INSERT INTO t DEFAULT VALUES; TABLE j"), change)


if __name__ == "__main__":
    OLD = previous_release()
    unittest.main()
