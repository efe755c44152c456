"""Settings that act outside of SQL work, and those that cannot work give a warning.

Usage: settings_test.py ISOCHRON [TEST...]
"""

import os
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

from node_process import LIMIT, Node, until

ISOCHRON = sys.argv.pop(1)


class Settings(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.node = Node(ISOCHRON, cls.enterClassContext(tempfile.TemporaryDirectory()), 1)
        cls.addClassCleanup(cls.node.end)
        cls.node.start()

    def psql(self, *commands, options=""):
        arguments = ["psql", "-XqAt", "-h", self.node.host, "-p", str(self.node.sql_port),
                     "-U", "isochron", "-v", "ON_ERROR_STOP=1"]
        for command in commands:
            arguments += ["-c", command]
        done = subprocess.run(arguments, capture_output=True, text=True, timeout=LIMIT, check=False,
                              env={**os.environ, "PGOPTIONS": options})
        self.assertEqual(0, done.returncode, done.stderr)
        return done

    def warnings(self, *commands, options=""):
        lines = self.psql(*commands, options=options).stderr.split("\n")
        return [line.removeprefix("WARNING:  ") for line in lines if line.startswith("WARNING")]

    def test_each_way_to_ask_for_log_lines_that_do_not_exist_warns(self):
        self.psql("CREATE DATABASE logged")
        for command in [
            "SET log_duration = 'ON'",
            "SELECT set_config('log_duration', 'on', false)",
            "ALTER DATABASE logged SET log_duration = on",
            "CREATE FUNCTION f() RETURNS int LANGUAGE sql SET log_duration = on RETURN 1",
        ]:
            self.assertIn('parameter "log_duration" has no effect', self.warnings(command))
        for option in ["log_lock_waits=on", "log_min_messages=info", "pgaudit.log=all"]:
            self.assertEqual([f'parameter "{option.partition("=")[0]}" has no effect'],
                             self.warnings("SELECT 1", options=f"-c {option}"))

    def test_what_changes_no_result_is_silent(self):
        self.assertEqual([], self.warnings(
            "SET log_statement = 'ddl'", "SET log_min_duration_statement = 50", "SET jit = off",
            "SET log_min_error_statement = panic", "SET synchronize_seqscans = off",
            "SET synchronous_commit = off", "SET xmloption = content", "RESET log_duration",
            "CREATE DATABASE plain LC_COLLATE 'C' LC_CTYPE 'en_US.UTF-8'",
            "REVOKE SET ON PARAMETER session_replication_role FROM PUBLIC"))

    def test_commands_that_cannot_work_warn(self):
        self.assertEqual(['REVOKE on parameter "work_mem" has no effect'],
                         self.warnings("REVOKE SET ON PARAMETER work_mem FROM PUBLIC"))
        self.assertEqual(['"too_many" in parameter "plpgsql.extra_errors" has no effect'],
                         self.warnings("SET plpgsql.extra_errors = shadowed_variables, too_many"))
        self.assertEqual(["resetting transaction_read_only has no effect in a transaction"],
                         self.warnings("BEGIN READ ONLY", "RESET transaction_read_only"))
        self.assertEqual(["LC_CTYPE has no effect"],
                         self.warnings("CREATE DATABASE turkish LC_CTYPE 'tr_TR.UTF-8'"))

    def test_extra_checks_of_plpgsql_warn(self):
        self.assertEqual(
            ['variable "n" shadows a previously defined variable',
             "query returned more than one row",
             "number of source and target fields in assignment does not match"],
            self.warnings("SET plpgsql.extra_warnings = 'all'",
                          "CREATE PROCEDURE p(n int) LANGUAGE plpgsql AS "
                          "'DECLARE n int; BEGIN SELECT generate_series(1, 2), 3 INTO n; END'",
                          "CALL p(1)"))

    def test_omitted_warnings_are_announced(self):
        loop = "DO 'DECLARE n int; BEGIN FOR i IN 1..{} LOOP SELECT 1, 2 INTO n; END LOOP; END'"
        setting = "SET plpgsql.extra_warnings = 'all'"
        self.assertEqual(10001, len(self.warnings(setting, loop.format(10001))))
        warnings = self.warnings(setting, loop.format(80000))
        omission = "further warnings of plpgsql.extra_warnings are not sent"
        self.assertEqual(omission, warnings[-1])
        self.assertEqual(1, warnings.count(omission))

    def test_raise_log_reaches_the_log(self):
        self.psql("DO 'BEGIN RAISE LOG ''step %'', 7; END'")
        log = Path(self.node.log)
        until("the line", lambda: 'message="step 7"' in log.read_text(encoding="utf-8"))

    def test_keepalive_settings_reach_the_socket(self):
        def seconds_to_probe(*commands):
            # The kernel lists the timer of each connection. Number 2 is that of keepalive.
            lines = self.psql(*commands, "SELECT inet_client_port()",
                              "\\! sleep 0.3; cat /proc/net/tcp").stdout.split("\n")
            ends = [f":{self.node.sql_port:04X}", f":{int(lines[0]):04X}"]
            for row in (line.split() for line in lines[2:-1]):
                if [row[1][-5:], row[2][-5:]] == ends and row[5].startswith("02:"):
                    return int(row[5][3:], 16) / os.sysconf("SC_CLK_TCK")
            return 0  # The last reply is not acknowledged yet.

        until("a late probe", lambda: seconds_to_probe("SET tcp_keepalives_idle = 1000") > 900)
        until("the default", lambda: 0 < seconds_to_probe(
            "SET tcp_keepalives_idle = '1h'", "RESET tcp_keepalives_idle") <= 60)
        self.assertEqual(["120"], self.node.sql(
            "SET tcp_keepalives_interval = '2min'; SHOW tcp_keepalives_interval"))


if __name__ == "__main__":
    unittest.main()
