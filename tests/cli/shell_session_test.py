"""Tests the SQL shell on a real node, at a terminal and in pipes, for lost or misreported work.

Usage: shell_session_test.py ISOCHRON [TEST...]
"""

import csv
import datetime
import json
import os
import pty
import re
import select
import shutil
import signal
import subprocess
import sys
import tempfile
import termios
import unittest

from node_process import LIMIT, Node, free_port, until

ISOCHRON = os.path.abspath(sys.argv.pop(1))
UP = "\x10"  # Ctrl-P, which is the arrow key of any terminal.


class Shell(unittest.TestCase):
    def setUp(self):
        self.folder = self.enterContext(tempfile.TemporaryDirectory())
        self.node = Node(ISOCHRON, self.folder, 1)
        self.addCleanup(self.node.end)
        self.node.start("--experiments")
        until("the node answers", self.node.answers)
        self.node.sql("CREATE TABLE t (v text)")
        self.shell = [ISOCHRON, "sql", self.node.sql_address]

    def run_command(self, *command, **options):
        done = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                              timeout=LIMIT, check=False, **options)
        return done.stdout

    def open_terminal(self, *flags, **variables):
        self.terminal, side = pty.openpty()
        # libedit passes a signal on to its whole process group.
        process = subprocess.Popen([*self.shell, *flags], stdin=side, stdout=side, stderr=side,
                                   start_new_session=True,
                                   env={"HOME": self.folder, "TERM": "dumb", **variables})
        for descriptor in (side, self.terminal):
            self.addCleanup(os.close, descriptor)
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)
        self.read_until("=> ")
        return process

    def read_until(self, end):
        shown = b""
        while not shown.endswith(end.encode()):
            self.assertTrue(select.select([self.terminal], [], [], LIMIT)[0], shown)
            shown += os.read(self.terminal, 4096)
        return shown.decode()

    def type(self, line, prompt="=> "):
        os.write(self.terminal, f"{line}\n".encode())
        return self.read_until(prompt)

    def test_the_history_returns_what_was_typed(self):
        self.node.sql("INSERT INTO t VALUES ('old'), ('new')")
        process = self.open_terminal()
        self.type("DELETE FROM t -- the old ones", "-> ")
        self.type("WHERE v = 'old';")
        self.assertIn("DELETE 0", self.type(UP))
        self.type("INSERT INTO t VALUES ('ü\\040", "'> ")
        self.type("", "'> ")
        self.type(" b'); SELECT 6 * 7; SELECT", "-> ")
        self.type("8 * 8;")
        os.write(self.terminal, b"SELECT pg_sleep(600);\n")
        until("the statement runs", lambda: self.node.sql(
            "SELECT 1 FROM isochron.sessions WHERE query LIKE 'SELECT pg_sleep%'"))
        process.kill()
        self.open_terminal()
        self.assertRegex(self.type(UP * 2), r"(?s)INSERT 0 1.* 42\r.* 64\r")
        self.assertIn("DELETE 0", self.type(UP * 4))
        self.assertEqual(["3|2"], self.node.sql(
            "SELECT count(*), count(*) FILTER (WHERE v = e'ü\\\\040\\n\\n b') FROM t"))

    def test_the_history_of_an_older_release_loads(self):
        with open(f"{self.folder}/.isochron_history", "w", encoding="utf-8") as history:
            history.write("_HiStOrY_V2_\nSELECT\\040upper('ü'),\\0406\\040*\\0407;\n")
        self.open_terminal()
        self.assertRegex(self.type(UP), r"Ü +\| +42")

    def test_ctrl_c_leaves_a_copy(self):
        process = self.open_terminal()
        self.type("COPY t FROM STDIN;", ">> ")
        self.type("dropped", ">> ")
        process.send_signal(signal.SIGINT)
        self.assertIn("canceling statement", self.read_until("=> "))
        self.type("COPY t FROM STDIN;", ">> ")
        self.type("kept", ">> ")
        self.assertIn("COPY 1", self.type("\\."))
        self.assertEqual(["kept"], self.node.sql("TABLE t"))

    def test_password_and_hints_at_the_prompt(self):
        self.node.sql("CREATE ROLE ada LOGIN")
        self.open_terminal()
        self.type("\\password ADA", '"ada": ')
        self.assertNotIn("secret", self.type("secret", "again: ") + self.type("secret"))
        self.assertEqual(["t"], self.node.sql(
            "SELECT rolpassword IS NOT NULL FROM pg_authid WHERE rolname = 'ada'"))
        for typed, hint in ((".tables", "\\dt"), ("show tables;", "\\dt"), ("DESCRIBE t;", "\\d ")):
            self.assertIn(f"HINT:  {hint}", self.type(typed))

    def test_a_script_prints_what_psql_prints(self):
        flags = ["-h", self.node.host, "-p", str(self.node.sql_port), "-U", "isochron", "-X",
                 "-qAt", "-v", "given=it's", "-v", "ON_ERROR_STOP=off", "-c", "\\echo first",
                 "-f", os.path.join(os.path.dirname(__file__), "psql_habits.sql"), "isochron"]
        ours, psql = (
            subprocess.run([*shell, *flags], capture_output=True, text=True, timeout=LIMIT,
                           check=False, env={**os.environ, "HOME": self.folder})
            for shell in ([ISOCHRON, "sql"], ["psql"]))
        self.assertIn("the end", psql.stdout)
        self.assertEqual(psql.stdout, ours.stdout, ours.stderr)
        self.assertEqual(psql.stderr.count("ERROR:"), ours.stderr.count("ERROR:"), ours.stderr)

    def test_what_is_missing_is_refused_by_name(self):
        for line, name in (("\\crosstabview", "\\crosstabview"), ("\\pset format html", "html"),
                           ("\\set FETCH_COUNT 9", "FETCH_COUNT"), ("\\dt a b", "\\dt takes"),
                           ("\\copy t from program 'true'", "PROGRAM"), ("\\if 1", "\\endif")):
            self.assertRegex(self.run_command(*self.shell, "-c", line),
                             "^ERROR: .*" + re.escape(name))
        self.assertIn("did you mean start?", self.run_command(ISOCHRON, "strat"))
        self.assertIn("--username", self.run_command(ISOCHRON, "sql", "-h"))
        self.assertIn("split_at", self.run_command(*self.shell, "-c", "\\h create table"))

    def test_notifications_are_shown(self):
        self.open_terminal()
        shown = [self.type("LISTEN a; NOTIFY a, 'hello';")]
        until("the notification", lambda: shown.append(self.type("SELECT;")) or
              'notification "a" with payload "hello"' in "".join(shown))

    def test_one_transaction_for_all_scripts(self):
        insert = ["-1", "-c", "INSERT INTO t VALUES ('a')"]
        self.run_command(*self.shell, *insert, "-c", "\\nothing")
        self.run_command(*self.shell, *insert)
        self.assertEqual(["a"], self.node.sql("TABLE t"))

    def test_describing_with_patterns(self):
        self.node.sql("""
            CREATE SCHEMA s; CREATE TABLE s.acc (id serial PRIMARY KEY); CREATE TABLE "Acc" (n int);
            CREATE TABLE accounts (id int REFERENCES s.acc, sum numeric(9, 2));
            CREATE VIEW v AS TABLE t; CREATE TYPE mood AS ENUM ('ok'); CREATE DOMAIN d AS int;
            COMMENT ON TABLE accounts IS 'money'; COMMENT ON COLUMN accounts.sum IS 'euros'""")
        for command, shown in {
            "\\dt ACC*": "^public.accounts\n$", '\\dt "A"??': "^public.Acc\n$",
            "\\dt *.acc": "^s.acc\n$", "\\dtv (t|v)": "^public.t.table\npublic.v.view\n$",
            "\\dt+ acc*": "money", "\\d+ accounts": r"numeric\(9,2\).YES..euros",
            "\\d s.*": "FOREIGN KEY", "\\d+ v": "SELECT|TABLE", "\\di+ s.*": "acc_pkey.s.acc",
            "\\df+ length": "length.text.integer", "\\dT+": "mood.ok", "\\dD+": "d.integer",
            "\\dn+ s": "^s.isochron", "\\l+ iso*": "^isochron.isochron.UTF8",
            "\\du+": "^isochron.t", "\\dx+": "isochron", "\\dconfig+ work*": "^work_mem.4MB",
            "\\dtS": "pg_catalog", "\\sv v": "^CREATE OR REPLACE VIEW public.v",
        }.items():
            with self.subTest(command):
                output = self.run_command(*self.shell, "-At", "-c", command)
                self.assertRegex(output, shown)
                self.assertNotIn("ERROR", output)

    def test_describing_says_what_psql_says(self):
        self.node.sql("""
            CREATE TABLE m (a int PRIMARY KEY, b int) PARTITION BY RANGE (a);
            CREATE TABLE low PARTITION OF m FOR VALUES FROM (1) TO (9);
            CREATE FUNCTION keep() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN new; END';
            CREATE TRIGGER guard BEFORE INSERT ON m FOR EACH ROW EXECUTE FUNCTION keep();
            CREATE ROLE staff; CREATE ROLE ada CREATEDB IN ROLE staff; GRANT SELECT ON m TO ada;
            GRANT UPDATE (b) ON m TO staff; ALTER TABLE m ENABLE ROW LEVEL SECURITY;
            CREATE POLICY own ON m USING (b > 3); CREATE PUBLICATION news FOR TABLE low;
            CREATE SCHEMA sales; CREATE TYPE mood AS ENUM ('glad'); CREATE TYPE pair AS (one int);
            CREATE DOMAIN age AS int NOT NULL DEFAULT 18 CHECK (VALUE < 150);
            CREATE SEQUENCE tickets START 77; CREATE VIEW seen AS SELECT v FROM t;
            CREATE MATERIALIZED VIEW kept AS SELECT 1 AS uno; CREATE PROCEDURE tidy(n int)
            LANGUAGE sql AS 'SELECT 1'; CREATE EXTENSION pg_trgm;
            CREATE TABLE boss (id int GENERATED ALWAYS AS IDENTITY PRIMARY KEY);
            CREATE TABLE hand (boss int REFERENCES boss, pay numeric(7, 2) CHECK (pay > 9));
            CREATE TABLE tags (id serial PRIMARY KEY, m int REFERENCES m,
                               tag text COLLATE "C" UNIQUE DEFERRABLE INITIALLY DEFERRED);
            CREATE VIEW safe WITH (security_barrier = true) AS TABLE boss WITH CHECK OPTION;
            CREATE INDEX by_pay ON hand (pay DESC); COMMENT ON TABLE hand IS 'the crew'""")
        psql = ["psql", "-X", f"postgresql://isochron@{self.node.sql_address}"]
        for command, facts in {
            "\\d": ["partitioned table"], "\\di": ["m_pkey", "low_pkey"],
            "\\d m": ["Partitioned table", "m_pkey", "RANGE (a)", "own", "b > 3", "guard"],
            "\\d+ m": ["low", "FOR VALUES FROM (1) TO (9)"],
            "\\d low": ["FOR VALUES FROM (1) TO (9)", "news", "tags_m_fkey"],
            "\\df": ["keep"],
            "\\du": ["Superuser", "Create DB", "{staff}"], "\\sf keep": ["RETURN new"],
            "\\dp m": ["ada=r/isochron", "staff=w/isochron", "own"], "\\z m": ["ada=r/isochron"],
            "\\dt": ["boss", "hand", "low"], "\\dt+ hand": ["the crew"], "\\dv": ["seen"],
            "\\dm": ["kept"], "\\ds": ["tickets", "boss_id_seq"], "\\dn": ["public", "sales"],
            "\\dT+": ["mood", "glad", "pair", "age"], "\\dD": ["age", "18", "VALUE < 150"],
            "\\dx": ["pg_trgm"], "\\l": ["isochron"], "\\dg": ["staff"],
            "\\dconfig work_mem": ["4MB"], "\\df tidy": ["n integer"], "\\sv seen": ["FROM t"],
            "\\d tickets": ["Sequence", "77"], "\\d+ seen": ["View", "FROM t"],
            "\\d kept": ["Materialized view", "uno"], "\\d pair": ["Composite type", "one"],
            "\\d by_pay": ["Index", "btree"], "\\d tags_id_seq": ["public.tags.id"],
            "\\d tags": ["PRIMARY KEY", "DEFERRABLE INITIALLY DEFERRED", "C"],
            "\\d+ safe": ["security_barrier=true", "check_option=cascaded"],
            "\\sv safe": ["security_barrier"],
            "\\d boss": ["generated always as identity", "boss_pkey", "hand_boss_fkey"],
            "\\d hand": ["numeric(7,2)", "by_pay", "pay DESC", "pay > 9", "REFERENCES boss(id)"],
        }.items():
            for client in psql, self.shell:
                with self.subTest(command=command, client=client[0]):
                    output = self.run_command(*client, "-c", command)
                    self.assertEqual([], [fact for fact in facts if fact not in output], output)
                    self.assertNotRegex(output, "ERROR|pg_monitor|finalize")
        self.assertIn('text COLLATE "C"', self.run_command(*self.shell, "-c", "\\d tags"))
        for command in "\\d", "\\dt", "\\dv", "\\dm", "\\ds", "\\di":
            theirs, ours = ([line.split("|")[:2] for line in
                             self.run_command(*client, "-At", "-c", command).splitlines()]
                            for client in (psql, self.shell))
            self.assertEqual(theirs, ours, command)
        self.assertEqual("isochron\npublic\nsales\n",
                         self.run_command(*self.shell, "-At", "-c", "\\dn"))

    def test_the_definition_of_a_view_keeps_its_options(self):
        self.node.sql("CREATE VIEW safe WITH (security_invoker) AS TABLE t WITH LOCAL CHECK OPTION")
        options = "SELECT reloptions FROM pg_class WHERE relname = 'safe'"
        before = self.node.sql(options)
        self.node.sql(self.run_command(*self.shell, "-c", "\\sv safe"))
        self.assertIn("check_option=local", before[0])
        self.assertEqual(before, self.node.sql(options))

    def test_every_role_may_list_the_roles(self):
        self.node.sql("CREATE ROLE ada; GRANT SELECT ON t TO ada")
        for role, has_password in ("isochron", "f"), ("ada", ""):
            self.assertEqual(f"ada|f|{has_password}||{{}}\n", self.run_command(
                *self.shell, "-qAt", "-c", f"SET ROLE {role}", "-c", "\\du ada"))

    def test_an_export_has_no_false_row(self):
        self.node.sql("INSERT INTO t VALUES ('a')")
        for command, shown in [("COPY t TO STDOUT CSV", "a\n"), ("\\copy t TO STDOUT", "a\n"),
                               ("COPY (SELECT WHERE false) TO STDOUT", ""),
                               (f"\\copy t TO {self.folder}/rows", "COPY 1\n")]:
            self.assertEqual(shown, self.run_command(*self.shell, "-c", command))

    def test_json_has_arrays_and_unique_keys(self):
        self.node.sql("CREATE TYPE mood AS ENUM ('ok'); CREATE DOMAIN d AS int")
        query = r"""
            SELECT '{{1,NULL},{3,4}}'::int[] a, ARRAY['NULL', 'x,"\', ''] a, '{}'::bool[] a_2,
            '{ok}'::mood[] m, '{7}'::d[] d, ARRAY['{"k": [1]}'::jsonb] j, '{1}' t"""
        self.assertEqual(
            [{"a": [[1, None], [3, 4]], "a_3": ["NULL", 'x,"\\', ""], "a_2": [], "m": ["ok"],
              "d": [7], "j": [{"k": [1]}], "t": "{1}"}],
            json.loads(subprocess.check_output([*self.shell, "--json", "-c", query])))

    @unittest.skipUnless(shutil.which("ssconvert"), "Gnumeric is not installed")
    def test_a_spreadsheet_keeps_text_as_text(self):
        texts = ["=1+1", "007", "12345678901234567890", "1-2", "+1", "ü\n<b>&"]
        values = ", ".join(f"'{text}'" for text in texts)
        query = f"SELECT {values}, 9007199254740993, 1.50, true, date '2024-02-29'"
        self.assertEqual("", self.run_command(*self.shell, "--xlsx", "a.xlsx", "-c", query,
                                              cwd=self.folder))
        self.run_command("ssconvert", "-T", "Gnumeric_stf:stf_assistant", "-O", "format=raw",
                         "a.xlsx", "a.csv", cwd=self.folder,
                         env={**os.environ, "LC_ALL": "C.UTF-8"})
        with open(f"{self.folder}/a.csv", encoding="utf-8", newline="") as sheet:
            self.assertEqual([*texts, "9007199254740993", "1.5", "TRUE", "45351"],
                             list(csv.reader(sheet))[1])
        self.assertIn("32767 characters", self.run_command(
            *self.shell, "-c", "SELECT repeat('x', 40000) \\g b.xlsx", cwd=self.folder))

    def test_shards_and_timeline_name_tables_and_keys(self):
        self.node.sql("CREATE TABLE a (id int PRIMARY KEY) WITH (split_at = '(20)')")
        self.node.sql("SELECT isochron.split_at('a', '10')")
        shards = ["a below (10)", "a from (10) below (20)", "a from (20)"]
        until("the shards in key order", lambda: shards == re.findall(
            r"/s  (a .*?\))(?:  .*)?$", self.run_command(*self.shell, "-c", "\\shards"), re.M))
        shown = self.run_command(*self.shell, "-c", "SET isochron.keep_timeline = on",
                                 "-c", "INSERT INTO a VALUES (1), (21)", "-c", "\\timeline+")
        for part in (r"replication +shard \d+, node 1", r"shard \d+: a from \(20\)", "░ runs"):
            self.assertRegex(shown, part)

    def test_a_commit_in_one_shard_has_no_vote_and_one_interval(self):
        shown = self.run_command(*self.shell, "-qAt", input=r"""
            SET isochron.keep_timeline = on; SELECT isochron.set_epsilon(1, '30ms') \gset
            INSERT INTO t VALUES ('a');
            \timeline
            SHOW isochron.commit_timestamp""")
        steps = dict(re.findall(r"(?m)^(\w+(?: wait)?) .* ([\d.]+) ms", shown))
        self.assertEqual(["execute", "replication", "commit wait", "reply", "total"], list(steps))
        self.assertIn(re.search(r"commit timestamp +(.*) UTC\n", shown)[1], shown.splitlines()[-1])
        (interval,) = re.findall(r"\[(\S+), (\S+)\]", shown)
        earliest, latest = (datetime.datetime.strptime(end, "%H:%M:%S.%f") for end in interval)
        self.assertAlmostEqual(60, (latest - earliest).microseconds / 1000, delta=0.01)
        self.assertGreater(float(steps["commit wait"]), 30)

    def test_every_client_takes_the_same_connection_flags(self):
        host, port, closed = self.node.host, str(self.node.sql_port), str(free_port())
        # After the first GRANT, the node refuses a role that may not log in, and names it.
        self.node.sql("CREATE ROLE ada; GRANT SELECT ON t TO ada")
        for command in (
            "sql", "shards", "import /dev/null", "changes", "backup --to b", "restore --from b",
            "standby status", "finalize", "debug", "bank", "tpcc run", "commit-wait",
            f"migrate --from postgresql://isochron@{self.node.sql_address}",
        ):
            for flags, variables, said in (
                ([f"{host}:{closed}"], {}, f"port {closed} failed.*isochron demo"),
                (["--at", f"{closed},{port}", "-U", "ada"], {}, '"ada"'),
                (["-h", host, "-p", port, "-U", "bob"], {"PGUSER": "eve"}, '"bob"'),
                (["-p", closed] if "migrate" in command else [],
                 {"PGHOST": "localhost", "PGPORT": closed},
                 "127.0.0.1" if "migrate" in command else '"localhost"'),
            ):
                with self.subTest(command=command, flags=flags):
                    self.assertRegex(
                        self.run_command(ISOCHRON, *command.split(), *flags, cwd=self.folder,
                                         stdin=subprocess.DEVNULL, env=variables),
                        rf"\Aisochron: .*{said}.*\n\Z")
        self.node.sql("ALTER ROLE ada LOGIN")
        self.node.sql("CREATE DATABASE shop")
        variables = {"PGPORT": port, "PGUSER": "ada", "PGDATABASE": "shop"}
        for flags, shown in (([], "ada shop"), (["-d", "isochron"], "ada isochron"),
                             (["-h", host, "-U", "isochron"], "isochron shop"),
                             ([self.node.sql_address], "isochron isochron")):
            self.assertEqual(shown + "\n", self.run_command(
                ISOCHRON, "sql", *flags, "-c", "\\echo :USER :DBNAME", env=variables))

    def test_a_workload_leaves_an_empty_url_to_libpq(self):
        self.node.sql("CREATE ROLE ada; GRANT SELECT ON t TO ada; CREATE ROLE bob LOGIN")
        self.node.sql("CREATE DATABASE shop OWNER bob")
        self.run_command(ISOCHRON, "bank", "--at", "postgresql://", "--duration", "100ms", env={
            "PGHOST": self.node.host, "PGPORT": str(self.node.sql_port), "PGUSER": "bob",
            "PGDATABASE": "shop"})
        self.assertEqual("bob\n", self.run_command(
            *self.shell, "-At", "-d", "shop", "-c",
            "SELECT DISTINCT tableowner FROM pg_tables WHERE tablename ~ 'accounts'"))

    def test_a_host_beside_h_gets_a_warning(self):
        self.assertEqual("WARNING: the host other has no effect with -h\n1\n", self.run_command(
            ISOCHRON, "sql", "-h", self.node.host, "-p", str(self.node.sql_port), "-d", "isochron",
            "other", "-Atc", "SELECT 1"))

    def test_ctrl_c_drops_the_line_and_keeps_the_next_key(self):
        process = self.open_terminal()
        # Until then, the echo would be the terminal's, and the shell might not have read the keys.
        until("the editor reads", lambda: not termios.tcgetattr(self.terminal)[3] & termios.ECHO)
        os.write(self.terminal, b"dropped")
        self.read_until("dropped")
        # The stopped shell gets the signal and the keys at the same moment.
        process.send_signal(signal.SIGSTOP)
        os.waitid(os.P_PID, process.pid, os.WSTOPPED)
        process.send_signal(signal.SIGINT)
        os.write(self.terminal, b"SELECT 6 *")
        process.send_signal(signal.SIGCONT)
        self.read_until("=> SELECT 6 *")
        self.assertIn("42", self.type(" 7;"))

    def test_a_lock_conflict_names_the_other_session(self):
        self.node.sql("CREATE TABLE a (id int PRIMARY KEY); INSERT INTO a VALUES (1), (2)")
        self.open_terminal()
        older = self.terminal
        self.type("BEGIN; SELECT * FROM a WHERE id = 1 FOR UPDATE;", "*> ")
        self.open_terminal()
        younger = self.terminal
        self.type("BEGIN; DELETE FROM a WHERE id = 2;", "*> ")
        os.write(older, b"DELETE FROM a WHERE 'older' > ''; COMMIT;\n")
        self.terminal = younger
        self.assertRegex(self.type("DELETE FROM a WHERE id = 1;", "!> "),
                         r'user "isochron", in session \d+ on node 1.*DELETE FROM a WHERE .older.')

    def test_typed_letters_are_kept(self):
        self.open_terminal()
        self.type("INSERT INTO t VALUES ('Müller 漢字');")
        self.assertEqual(["Müller 漢字"], self.node.sql("SELECT v FROM t"))

    def test_commands_work_inside_a_statement(self):
        process = self.open_terminal()
        self.type("SELECT 6 *", "-> ")
        self.assertIn("\\timeline", self.type("\\?", "-> "))
        self.assertIn("42", self.type("7;"))
        os.write(self.terminal, b"quit\n")
        self.assertEqual(0, process.wait(LIMIT))

    def test_copy_reads_standard_input(self):
        self.assertEqual("COPY 2\n",
                         self.run_command(*self.shell, "-c", "COPY t FROM STDIN", input="a\nb\n"))

    def test_csv_and_json(self):
        query = ["-c", "BEGIN; SELECT 1.50 a, 'x,\"y' b, '' c, NULL d, true e, 'NaN'::real f"]
        self.assertEqual(b'a,b,c,d,e,f\n1.50,"x,""y","",,t,NaN\n',
                         subprocess.check_output([*self.shell, "--csv", *query]))
        self.assertEqual([{"a": 1.5, "b": 'x,"y', "c": "", "d": None, "e": True, "f": "NaN"}],
                         json.loads(subprocess.check_output([*self.shell, "--json", *query])))

    def test_files_of_the_client(self):
        shown = self.run_command(*self.shell, "-At", "--keep-going", cwd=self.folder, input=r"""
            \copy (SELECT 'a, to b' FROM generate_series(1, 2)) TO 'my rows' (FORMAT csv)
            \copy t(v) from 'my rows' csv
            \o script
            SELECT 'TABLE t;';
            \o
            \i script
            SELECT 'SELECT ''\g''' \g script
            \i script
            TABLE t \g /dev/full
            \copy t from .""")
        self.assertEqual("a, to b\na, to b\n\\g\n"
                         "ERROR:  cannot write /dev/full: No space left on device\n"
                         "ERROR:  the file could not be read\n", shown)

    def test_expanded_display_and_the_editor(self):
        self.open_terminal(EDITOR="sed -i s/6/7/")
        self.assertIn("a | 1", self.type("SELECT 1 a \\gx"))
        self.type("\\x auto")
        self.assertIn("RECORD", self.type("SELECT repeat('x', 99);"))
        self.assertNotIn("RECORD", self.type("SELECT 6 * 6;"))
        self.assertIn("42", self.type("\\e"))
        self.type("SELECT 41 + 1;")
        self.assertNotIn("42", self.type("\\e"), "an unchanged statement does not run again")

    def test_pager_colour_and_progress(self):
        self.open_terminal(TERM="xterm", PAGER="sed s/^/paged/")
        self.assertNotIn("paged", self.type("SELECT 1;"))
        self.assertIn("paged(99 rows)", self.type("SELECT generate_series(1, 99);"))
        self.assertIn("\x1b[1;31mERROR:", self.type("SELECT 1 / 0;"))
        self.type("SELECT pg_sleep(30);", "Ctrl-C cancels\x1b[K")

    def test_a_copy_shows_the_progress_that_the_node_reports(self):
        self.open_terminal(TERM="xterm")
        line_end = "Ctrl-C cancels\x1b[K"
        self.type("COPY (SELECT pg_sleep(600)) TO STDOUT;", line_end)
        until("the progress", lambda: "COPY TO, 0 rows" in self.read_until(line_end))

    def test_completion_knows_the_place(self):
        self.node.sql("CREATE TABLE zoo (zebra int); CREATE TABLE other (zero int)")
        self.open_terminal()
        self.assertIn("(0 rows)", self.type("sel\t 'ü' fro\t z\t WHERE z\t = 1;"))
        self.assertIn("(0 rows)", self.type("SELECT 1 FROM zoo, other o WHERE o.z\t = 1;"))
        self.assertIn("4MB", self.type("SHOW work_\t;"))
        self.assertIn("Timing is on", self.type("\\timi\t"))

    def test_control_characters_never_reach_a_terminal(self):
        self.node.sql('CREATE TABLE "a\x1b[2J" (n int)')
        shown = [self.run_command(*self.shell, "-c", "\\dt"),
                 self.run_command(*self.shell, "-c", 'TABLE "b\x1b[2J"'),
                 self.run_command(*self.shell, "-c", 'DROP TABLE IF EXISTS "b\x1b[2J"'),
                 self.run_command(ISOCHRON, "shards", self.node.sql_address)]
        self.open_terminal("-A")
        shown.append(self.type("\\dt"))
        for text in shown:
            self.assertIn("\\x1B[2J", text)
            self.assertNotIn("\x1b", text)
        self.assertEqual("\x1b\n", self.run_command(*self.shell, "-At", "-c", "SELECT chr(27)"))

    def test_a_lost_connection_leaves_the_outcome_unknown(self):
        self.open_terminal()
        self.type("BEGIN; INSERT INTO t VALUES ('a');", "*> ")
        self.node.end()
        shown = self.type("COMMIT;")
        self.assertIn("it is not known whether the statement took effect", shown)
        self.assertNotIn("Nothing was done", shown)

    def test_the_rest_of_a_lost_transaction_does_not_run(self):
        process = self.enterContext(subprocess.Popen(
            [*self.shell, "--keep-going"], stdin=subprocess.PIPE, stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT, text=True))
        print("BEGIN;", file=process.stdin, flush=True)
        self.assertEqual("BEGIN\n", process.stdout.readline())
        self.node.stop()
        self.node.start()
        until("the node answers", self.node.answers)
        process.communicate("INSERT INTO t VALUES ('a');\nINSERT INTO t VALUES ('b');\n", LIMIT)
        self.assertEqual(1, process.returncode)
        self.assertEqual([], self.node.sql("SELECT v FROM t"))

    def test_commit_wait_shows_its_spread(self):
        lines = json.loads(subprocess.check_output(
            [ISOCHRON, "commit-wait", "--at", self.node.sql_address, "--epsilon", "5ms,0",
             "--commits", "7", "--json"], timeout=LIMIT))
        self.assertEqual([5, 0], [line["epsilon_ms"] for line in lines])
        ordered = [10, *(lines[0][f"total{part}_ms"] for part in ("_p25", "", "_p75"))]
        self.assertEqual(sorted(ordered), ordered)

    def test_commit_wait_restores_epsilon(self):
        shown = self.run_command(ISOCHRON, "commit-wait", self.node.sql_address, "--epsilon", "3ms",
                                 "--commits", "3")
        table, legend = shown.split("\n\n")[1:3]
        self.assertEqual(table.splitlines()[0].split(),
                         " ".join(line.split("  ")[0] for line in legend.splitlines()).split())
        self.assertEqual(["00:00:00.001"], self.node.sql("SELECT epsilon FROM isochron.truetime"))


if __name__ == "__main__":
    unittest.main()
