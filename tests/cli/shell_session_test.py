"""Tests the SQL shell on a real node, at a terminal and in pipes, for lost or misreported work.

Usage: shell_session_test.py ISOCHRON [TEST...]
"""

import json
import os
import pty
import select
import subprocess
import sys
import tempfile
import unittest

from node_process import LIMIT, Node, until

ISOCHRON = sys.argv.pop(1)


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
        process = subprocess.Popen([*self.shell, *flags], stdin=side, stdout=side, stderr=side,
                                   env={"HOME": self.folder, "TERM": "dumb", **variables})
        for cleanup in (lambda: os.close(side), lambda: os.close(self.terminal), process.wait,
                        process.kill):
            self.addCleanup(cleanup)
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

    def test_commit_wait_restores_epsilon(self):
        self.run_command(ISOCHRON, "commit-wait", "--at", self.node.sql_address, "--epsilon", "3ms",
                         "--commits", "3")
        self.assertEqual(["00:00:00.001"], self.node.sql("SELECT epsilon FROM isochron.truetime"))


if __name__ == "__main__":
    unittest.main()
