"""`isochron sim --workload` runs a user's files, and `--explore` prints what it has covered.

Usage: application_test.py ISOCHRON
"""

import ctypes
import json
import shlex
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

from node_process import Node

ISOCHRON = str(Path(sys.argv.pop(1)).resolve())
EXAMPLE = Path(__file__).resolve().parents[2] / "examples/booking"
FILES = "--schema schema.sql --workload book.sql --invariants invariants.sql "
BRIEFLY = FILES + "--seeds 1 --duration 1s --clients 1 --rate 2 "
TABLE = "CREATE TABLE t (k bigint, v text);"
NOTES = ("it's; \\ \"é\"", "two\nlines :k", None, "")


class Application(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        shutil.copytree(EXAMPLE, self.folder, dirs_exist_ok=True)

    def write(self, **files):
        for name, text in files.items():
            (self.folder / f"{name}.sql").write_text(text)

    def sim(self, flags, status=0):
        done = subprocess.run(
            [ISOCHRON, "sim", *shlex.split(flags)],
            cwd=self.folder, capture_output=True, text=True, timeout=300,
        )
        self.assertEqual(done.returncode, status, done.stdout + done.stderr)
        if status == 2:
            return done.stderr
        return json.loads(done.stdout) if "--json" in flags else done.stdout

    def test_the_example_breaks_at_read_committed_and_its_seed_replays(self):
        output = self.sim(FILES + "--isolation 'read committed' --svg story.svg --html a.html", 1)
        story = output[output.index("breaks an invariant") : output.index("Replay:")]
        self.assertIn("No room is booked twice", story)
        self.assertEqual(sum(line.endswith("  taken = 0") for line in story.splitlines()), 2)
        self.assertIn("INSERT INTO bookings", (self.folder / "story.svg").read_text())
        self.assertIn("taken = 0", (self.folder / "a.html").read_text())
        replay = output.split("Replay: isochron sim")[1].splitlines()[0]
        self.assertIn(story, self.sim(replay + " --trace trace.txt --twice", 1))
        self.assertIn("COMMIT -> COMMIT", (self.folder / "trace.txt").read_text())

    def test_the_example_holds_at_the_default_level_and_outages_are_measured(self):
        result = self.sim(FILES + "--seeds 1-2 --duration 3s --faults crash,pause --json")
        self.assertGreater(result["states_checked"], 100)
        self.assertGreater(result["scripts"][0]["retries"], 0)
        outages = {one["fault"]: one for one in result["outages"]}
        self.assertEqual(set(outages), {"none", "crash", "pause"})
        self.assertLess(outages["none"]["one_client_ms"], 200)
        self.assertTrue(all(o["all_clients_ms"] <= o["one_client_ms"] for o in outages.values()))
        paused = outages["pause"]
        self.assertGreater(paused["one_client_ms"], paused["lasted_ms"] - 250)

    def test_a_level_that_the_schema_sets_counts(self):
        self.write(
            level="ALTER DATABASE isochron SET default_transaction_isolation = 'read committed'"
        )
        self.assertIn("booked twice", self.sim(FILES + "--schema level.sql", 1))

    def test_round_trips_and_latency_between_regions(self):
        self.write(
            schema="CREATE TABLE t (k int PRIMARY KEY, v int) WITH (leader_zone = 'a');"
            "INSERT INTO t SELECT generate_series(0, 2), 0",
            book="SELECT 1; UPDATE t SET v = v + 1 WHERE k = :client_id",
        )
        result = self.sim(
            "--schema schema.sql --workload book.sql --seeds 1 --duration 1s --clients 3 --json "
            "--regions a,b,c --round-trips a:b=40ms,a:c=40ms,b:c=40ms"
        )
        constant, update = result["scripts"][0]["statements"]
        self.assertEqual(set(constant["round_trips"]), {0})
        self.assertEqual(set(update["round_trips"]), {1, 2})
        self.assertTrue(40 < update["latency_ms"]["p50"] < 100, update)

    def test_a_state_that_lasts_for_one_commit_is_seen(self):
        self.write(
            schema=TABLE,
            book="INSERT INTO t VALUES (1); DELETE FROM t;",
            invariants="SELECT count(*) = 0 AS empty FROM t",
        )
        self.assertIn("empty = f", self.sim(BRIEFLY + "--json", 1)["violation"])

    def test_one_boolean_column_does_not_pass_in_silence(self):
        self.write(
            schema="CREATE DOMAIN flag AS bool; CREATE TABLE d (id int, on_call bool, paid flag);"
            "INSERT INTO d VALUES (1, false, true); CREATE VIEW v AS SELECT id > 0 b, id FROM d;",
            book="UPDATE d SET on_call = true",
            invariants="""SELECT paid FROM d WHERE id = 1;
                SELECT id FROM d WHERE id < 0;
                SELECT * FROM v WHERE id < 0;
                SELECT paid FROM d WHERE id < 0;
                SELECT true FROM d WHERE id = 1;
                SELECT a.paid FROM d a, d b WHERE a.id < 0 AND b.paid;
                SELECT d.on_call FROM d WHERE id = 1 AND on_call -- A comment.""",
        )
        result = self.sim(BRIEFLY + "--json", 1)
        self.assertRegex(result["violation"], r'"SELECT d.on_call .*:7\) is broken: on_call = t')
        expected = (":4: .*not break", ":5: .*never fail", ":6: .*not break", ":7: .*each row")
        self.assertEqual(len(result["warnings"]), len(expected), result["warnings"])
        for warning, pattern in zip(result["warnings"], expected):
            self.assertRegex(warning, pattern)
        self.write(invariants="SELECT on_call FROM d WHERE id = 1 AND (on_call OR id = 2)")
        self.assertRegex(self.sim(BRIEFLY), r"Warning: invariants.sql:1: .*second column.*\nok: ")

    def connect(self, node):
        """Returns a function that runs SQL. Unlike psycopg2, it sends parameters as such."""
        pq = ctypes.CDLL("libpq.so.5")
        pq.PQconnectdb.restype = pq.PQexec.restype = pq.PQexecParams.restype = ctypes.c_void_p
        link = ctypes.c_void_p(pq.PQconnectdb(f"postgresql://isochron@{node.sql_address}".encode()))
        self.addCleanup(pq.PQfinish, link)

        def run(text, *values):
            array = (ctypes.c_char_p * len(values))(
                *(value if value is None else value.encode() for value in values))
            if values:
                answer = pq.PQexecParams(
                    link, text.encode(), len(values), None, array, None, None, 0)
            else:
                answer = pq.PQexec(link, text.encode())
            self.assertIn(pq.PQresultStatus(ctypes.c_void_p(answer)), (1, 2), text)

        return run

    def record(self):
        """Runs two interleaved sessions on a node, and returns its log."""
        node = Node(ISOCHRON, str(self.folder), 1)
        self.addCleanup(node.end)
        node.start("--shards", "1")
        node.sql("ALTER DATABASE isochron SET log_statement = 'all'")
        node.sql(TABLE)
        one, two = self.connect(node), self.connect(node)
        for key, text in enumerate(NOTES):
            one("BEGIN")
            one("SELECT v FROM t WHERE k = $1 -- Why.", str(key))
            two("SELECT 1; SELECT 2")
            one("INSERT INTO t VALUES ($1, $2)", str(key), text)
            one("COMMIT")
        one("BEGIN; DELETE FROM t; ROLLBACK")
        node.stop()
        return node.log

    def test_scripts_come_from_a_statement_log(self):
        log = self.record()
        report = self.sim(f"--scripts-from {log} --scripts-to made")
        self.assertIn("Left out: 1, because the client rolled them back", report)
        self.assertIn("Left out: 1, because they change", report)
        scripts = [path.read_text() for path in sorted((self.folder / "made").iterdir())]
        self.assertEqual([script[script.index("BEGIN"):] for script in scripts], [
            "BEGIN;\nSELECT 1;\nSELECT 2;\nCOMMIT;\n",
            "BEGIN;\nSELECT v FROM t WHERE k = :k2;\n"
            "INSERT INTO t VALUES (:k2, :value);\nCOMMIT;\n",
        ])
        pairs = ", ".join(f"({key}, {'NULL' if text is None else f'$${text}$$'})"
                          for key, text in enumerate(NOTES))
        self.write(schema=TABLE, invariants=f"""
            SELECT k, v FROM t EXCEPT VALUES {pairs};
            SELECT count(*), 'all have come' FROM t HAVING count(DISTINCT k) = 4""")
        workload = report[report.index("--workload"):]
        result = self.sim("--schema schema.sql --invariants invariants.sql --seeds 1 --json "
                          f"--duration 1s --clients 1 {workload}", 1)
        self.assertIn("all have come", result["violation"])
        self.assertEqual(result["errors"], {})
        text = Path(log).read_text()
        self.write(cut=text[:text.rindex(" parameters=")], gap="T warning log.dropped lines=3\n")
        for flags, message in (
            (f"{log} --scripts-to made", "new or empty"),
            (f"{log} --scripts-to other --seeds 3", "excludes --seeds"),
            (log, "--scripts-to"),
            ("book.sql --scripts-to other", "log_statement"),
            ("cut.sql --scripts-to other", "cut short"),
            ("gap.sql --scripts-to other", "gap.sql:1: the node has dropped lines"),
            ("absent --scripts-to other", "absent"),
        ):
            self.assertIn(message, self.sim("--scripts-from " + flags, 2))
        self.assertFalse((self.folder / "other").exists())

    def test_a_blind_retry_applies_a_transaction_twice(self):
        self.write(
            schema=TABLE,
            book="\\set k random(1, 1e15)\nINSERT INTO t VALUES (:k)",
            invariants="SELECT k FROM t GROUP BY k HAVING count(*) > 1",
        )
        flags = FILES + "--faults lost-replies --duration 3s "
        self.sim(flags + "--seeds 1")
        self.assertIn("it has committed, but", self.sim(flags + "--retry-unknown", 1))

    def test_every_meta_command(self):
        self.write(
            schema=TABLE + "\n\\restrict x\nCOPY t FROM stdin;\n1\tit's;\n2\tb\n\\.\n"
            "CREATE TABLE seen (v text); INSERT INTO t VALUES (:given, 'c');",
            book=r"""/* A comment; */
                \SET a 1 + \
                   :given
                SELECT 1 \; SELECT count(*) AS n, true AS b FROM t \gset t_
                SELECT k AS last FROM t ORDER BY k \; SELECT 0 AS a WHERE false \aset
                \setshell s expr :a + 10
                \shell touch touched
                \sleep :a ms
                \sleep 5us
                \startpipeline
                \if not :t_b
                  INSERT INTO seen VALUES ('if');
                \elif :t_n = 3
                  \if 0
                    INSERT INTO seen VALUES ('inner');
                  \endif
                  INSERT INTO seen VALUES (':a :last :s :scale'::text); -- A comment.
                \else
                  INSERT INTO seen VALUES ('else');
                \endif
                INSERT INTO seen VALUES ('end')
                \endpipeline""",
            never="SELECT nonsense",
            invariants="SELECT v FROM seen ORDER BY v",
        )
        result = self.sim(BRIEFLY + "-D given=4 --workload never.sql@0 --json", 1)
        self.assertTrue(result["violation"].endswith(": v = 5 4 15 1; v = end"), result)
        self.assertTrue((self.folder / "touched").exists())

    def test_files_from_other_editors(self):
        expected = self.sim(BRIEFLY)
        for name, encoding, end in (
            ("book", "utf-16", "\r\n"),
            ("schema", "utf-8-sig", "\r"),
            ("invariants", "utf-8", " \n"),
        ):
            path = self.folder / f"{name}.sql"
            path.write_bytes(path.read_text().replace("\n", end).encode(encoding))
        self.assertEqual(self.sim(BRIEFLY), expected)

    def test_a_script_that_always_fails_does_not_pass(self):
        self.write(book="INSERT INTO rooms VALUES (1, 'again')")
        self.assertIn("Every run of book.sql ended with an error", self.sim(BRIEFLY, 1))

    def test_mistakes_name_their_line(self):
        for name, text, message in (
            ("book", "\\if 1", "has no \\endif"),
            ("book", "\\else", "has no \\if"),
            ("book", "\\gset", "must follow a query"),
            ("book", "\\setrandom a 1 2", "no command \\setrandom"),
            ("book", "\\sleep 1 h", "us, ms or s"),
            ("book", "SELECT 'a;\nSELECT 1;", "never closed"),
            ("book", "SELECT :missing", "syntax error"),
            ("book", "SELECT id FROM rooms \\gset", "needs one row and got 3"),
            ("book", "BEGIN;", "ends within a transaction"),
            ("book", "\\shell false", "the command failed"),
            ("schema", "CREATE TABLE t (k nothing)", "does not exist"),
            ("schema", "SELECT\u00a01", "no-break space"),
            ("schema", "\\connect other", "only SQL"),
            ("invariants", "SELECT count(*) FROM bookings", "true or no rows"),
            ("invariants", "DELETE FROM rooms", "read-only"),
        ):
            with self.subTest(text):
                self.setUp()
                self.write(**{name: "-- A comment.\n" + text})
                error = self.sim(BRIEFLY, 2)
                self.assertIn(f"{name}.sql:2: ", error)
                self.assertIn(message, error)

    def test_wrong_flags(self):
        for flags, message in (
            ("--schema schema.sql", "--workload"),
            ("--workload absent.sql", "absent.sql"),
            (FILES + "--faults flood", "no fault 'flood'"),
            (FILES + "--isolation chaos", "read-committed"),
            (FILES + "--rate 0", "--rate"),
            (FILES + "--trace t.txt", "one seed"),
            (FILES + "--scenario bank", "excludes"),
            ("--explore nothing", "two-failovers"),
            ("--explore --seeds 3", "excludes --seeds"),
            ("--explore --without TT-BOUND", "PX-LEASE"),
        ):
            self.assertIn(message, self.sim(flags, 2))

    def test_the_explorer_states_its_bounds_and_the_way_to_a_violation(self):
        self.assertIn("Crashes: 1", self.sim("--explore learner --json")["bounds"])
        output = self.sim("--explore pipeline --without PX-WITHIN-LEASE", 1)
        self.assertRegex(output, r"\d\. replica 1 tries to propose 100 ahead\n\nPX-WITHIN-LEASE")


if __name__ == "__main__":
    unittest.main()
