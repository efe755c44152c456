"""A node as a Unix process: its streams, signals, stacks and limits.

Usage: process_test.py ISOCHRON
"""

import json
import os
import pty
import re
import signal
import socket
import subprocess
import sys
import tempfile
import unittest
import urllib.request
from pathlib import Path

import psycopg2

from node_process import LIMIT, Node, until

ISOCHRON = sys.argv.pop(1)


def chain(length, query):
    """Returns a WITH of many queries. In `query`, {} stands for the one before."""
    queries = (f"q{i + 1} AS ({query.format(f'q{i}')})" for i in range(length))
    return f"WITH q0 AS (SELECT 1 AS x), {', '.join(queries)} SELECT x FROM q{length}"


class Process(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.node = Node(ISOCHRON, self.folder, 1)
        self.log = Path(self.node.log)

    def start(self, *flags, prefix=(), log=True, **streams):
        command = self.node.command("--shards", "1", "--database-names", "*", *flags)
        if not log:
            del command[command.index("--log"):command.index("--log") + 2]
        streams = {"stdin": subprocess.DEVNULL, "stdout": subprocess.DEVNULL, **streams}
        process = self.enterContext(subprocess.Popen([*prefix, *command], **streams))
        self.addCleanup(process.kill)
        until("the node", lambda: process.poll() is not None or self.node.answers())
        return process

    def connect(self, database="isochron"):
        connection = psycopg2.connect(host=self.node.host, port=self.node.sql_port, user="isochron",
                                      dbname=database, connect_timeout=LIMIT)
        connection.autocommit = True
        return connection

    def cause_log_line(self, word):
        self.connect(word).close()

    def page(self, path):
        url = f"http://{self.node.host}:{self.node.ports[2]}{path}"
        with urllib.request.urlopen(url, timeout=LIMIT) as page:
            return page.read().decode()

    def stop(self, process):
        process.terminate()
        self.assertEqual(0, process.wait(LIMIT))

    def full_pipe(self):
        reader, writer = os.pipe2(os.O_NONBLOCK | os.O_CLOEXEC)
        self.addCleanup(os.close, reader)
        self.addCleanup(os.close, writer)
        os.write(writer, bytes(1 << 20))
        os.set_blocking(writer, True)
        return writer

    def test_nobody_reads_the_output(self):
        pipe = self.full_pipe()
        process = self.start(log=False, stdout=pipe, stderr=pipe)
        self.cause_log_line("unheard")
        self.assertIn("isochron_dropped_log_lines_total 0", self.page("/metrics"))
        self.stop(process)

    def test_the_reader_goes_away(self):
        process = self.start(log=False, stderr=subprocess.PIPE)
        process.stderr.close()
        names = (f"name{number}" for number in range(1000))
        until("a dropped line", lambda: self.cause_log_line(next(names))
              or re.search(r"^isochron_dropped_log_lines_total [1-9]", self.page("/metrics"), re.M))
        self.stop(process)

    def test_closed_streams_do_not_become_data_files(self):
        process = self.start(log=False, prefix=["sh", "-c", 'exec "$@" <&- >&- 2>&-', "sh"])
        for stream in (1, 2):
            self.assertEqual("/dev/null", os.readlink(f"/proc/{process.pid}/fd/{stream}"))

    def test_rotation(self):
        config = self.folder / "c.toml"
        config.write_text("")
        process = self.start("--config", config, prefix=["env", "--default-signal=HUP"])
        self.log.rename(self.folder / "first")
        self.cause_log_line("without_signal")
        until("the line", lambda: self.log.exists() and "without_signal" in self.log.read_text())
        self.log.rename(self.folder / "second")
        config.write_text("replicas = 1")
        process.send_signal(signal.SIGHUP)
        until("the reload", lambda: self.log.exists() and "next start" in self.log.read_text())
        self.cause_log_line("last_line")
        self.stop(process)
        self.assertIn("last_line", self.log.read_text())

    def test_a_hang_up_stops_a_node_on_a_terminal_unless_it_is_ignored(self):
        ours, theirs = pty.openpty()
        self.addCleanup(os.close, ours)
        self.addCleanup(os.close, theirs)
        process = self.start(log=False, stderr=theirs, prefix=["env", "--default-signal=HUP"])
        process.send_signal(signal.SIGHUP)
        self.assertEqual(0, process.wait(LIMIT))
        process = self.start(log=False, stderr=theirs, prefix=["env", "--ignore-signal=HUP,INT"])
        status = Path(f"/proc/{process.pid}/status").read_text()
        self.assertEqual(0b11, int(re.search(r"SigIgn:\s*(\w+)", status)[1], 16) & 0b11)

    def test_deep_statements_do_not_depend_on_the_limit_of_the_stack(self):
        self.start(prefix=["prlimit", "--stack=524288"])
        cursor = self.connect().cursor()
        for query in ("SELECT " + "(SELECT " * 450 + "1" + ")" * 450,
                      chain(900, "SELECT x FROM {}")):
            cursor.execute(query)
            self.assertEqual([(1,)], cursor.fetchall())
        with self.assertRaisesRegex(psycopg2.errors.StatementTooComplex, "stack depth limit"):
            cursor.execute(chain(19000, "SELECT x FROM {}"))

    def test_the_defaults_follow_the_limits_of_a_container(self):
        isolated = ["unshare", "--map-root-user", "--mount"]
        if subprocess.run([*isolated, "true"], check=False).returncode != 0:
            self.skipTest("this system does not allow namespaces")
        # In the node's own mount namespace, plain files take the place of the kernel's.
        mount = re.search(r"^(?:\S+ ){4}(\S+) .* - cgroup2 ",
                          Path("/proc/self/mountinfo").read_text(), re.M)
        if mount is None:
            self.skipTest("this system has no control groups of version 2")
        group = self.folder / "group"
        group.mkdir()
        (group / "cpu.max").write_text("50000 100000\n")
        (group / "memory.max").write_text(f"{512 << 20}\n")
        script = f'mount --bind {group} {mount[1]} && exec "$@"'
        self.stop(self.start(prefix=[*isolated, "sh", "-c", script, "sh"]))
        self.assertIn("cores=1 sql_loops=1 sql_memory_mb=128", self.log.read_text())

    def stop_at(self, event, *flags):
        """Starts the node, and stops it as soon as it has logged `event`."""
        command = self.node.command(*flags)
        del command[command.index("--log"):command.index("--log") + 2]
        with subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL,
                              stderr=subprocess.PIPE, text=True) as process:
            self.addCleanup(process.kill)
            self.assertTrue(any(event in line for line in process.stderr), event)
            process.terminate()
            rest = process.stderr.read()
            self.assertEqual(0, process.wait(LIMIT), rest)

    def test_sigterm_during_the_start(self):
        process = self.start()
        self.node.sql("CREATE TABLE t AS SELECT 7 AS n")
        self.stop(process)
        for event in ("server.resources", "state=synchronised", "log.opened", "paxos.lead_gained"):
            with self.subTest(event):
                self.stop_at(event)
        self.start()
        self.assertEqual(["7"], self.node.sql("TABLE t"))

    def test_sigterm_while_the_node_tries_to_join(self):
        with socket.create_server((self.node.host, 0)) as cluster:
            cluster.settimeout(LIMIT)
            command = self.node.command("--join", f"{self.node.host}:{cluster.getsockname()[1]}")
            process = self.enterContext(subprocess.Popen(command, stdin=subprocess.DEVNULL))
            self.addCleanup(process.kill)
            cluster.accept()[0].close()
        self.stop(process)

    def test_a_zone_that_is_not_utf8(self):
        self.node.zone = "z\udcfcrich"
        self.start()
        self.assertEqual(r"z\xfcrich", json.loads(self.page("/status"))["zone"])


if __name__ == "__main__":
    unittest.main()
