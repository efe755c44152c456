"""Tests connection limits, database names, and the error that clients receive at shutdown.

Usage: connections_test.py ISOCHRON
"""

import http.client
import os
import pathlib
import resource
import shutil
import socket
import struct
import sys
import tempfile
import time
import unittest

from node_process import LIMIT, Node, until

ISOCHRON = sys.argv.pop(1)


@unittest.skipUnless(shutil.which("psql") and shutil.which("prlimit"), "needs psql and prlimit")
class Connections(unittest.TestCase):
    def setUp(self):
        self.folder = self.enterContext(tempfile.TemporaryDirectory())
        self.node = Node(ISOCHRON, self.folder, 1)
        self.addCleanup(self.node.end)

    def connect(self, port):
        return self.enterContext(socket.create_connection(("127.0.0.1", port), LIMIT))

    def ask(self, client, message):
        """Sends a message and returns the reply, up to ReadyForQuery or a closed connection."""
        client.sendall(message)
        answer = b""
        while not answer.endswith(b"Z\0\0\0\5I") and (more := client.recv(4096)):
            answer += more
        return answer

    def log_in(self, database="isochron", client=None):
        body = f"user\0ada\0database\0{database}\0\0".encode()
        return self.ask(client or self.connect(self.node.sql_port),
                        struct.pack("!ii", len(body) + 8, 3 << 16) + body)

    def run_in(self, database, text):
        client = self.connect(self.node.sql_port)
        self.assertIn(b"server_version", self.log_in(database, client))
        return self.ask(client, b"Q" + struct.pack("!i", len(text) + 5) + text.encode() + b"\0")

    def test_idle_sockets_on_every_port_starve_nothing(self):
        hard = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
        resource.setrlimit(resource.RLIMIT_NOFILE, (hard, hard))
        self.node.prefix = ["prlimit", "--nofile=256:1024"]
        secret = ["--join-secret", "s" * 32]
        self.node.start(*secret)
        session = self.connect(self.node.sql_port)
        self.log_in(client=session)
        for i in range(1000):
            peer, _, _ = map(self.connect, self.node.ports)
            # Send nothing, or only the first byte of either node-to-node handshake.
            peer.sendall([b"", b"i", b"\x16"][i % 3])
        self.node.sql("CREATE TABLE t (id int PRIMARY KEY); INSERT INTO t VALUES (1)")
        self.assertLess(len(os.listdir(f"/proc/{self.node.process.pid}/fd")), 768)
        self.assertIn(b"SELECT 1", self.ask(session, b"Q\0\0\0\x0cTABLE t\0"))
        browser = http.client.HTTPConnection("127.0.0.1", self.node.ports[2], timeout=LIMIT / 2)
        self.addCleanup(browser.close)
        browser.request("GET", "/healthz")
        self.assertEqual(200, browser.getresponse().status)
        other = Node(ISOCHRON, self.folder, 2)
        self.addCleanup(other.end)
        other.start("--join", self.node.address, *secret)
        self.assertEqual(["1"], other.sql("TABLE t"))
        log = pathlib.Path(self.node.log).read_text()
        self.assertIn("allows only 443 SQL connections", log)
        self.assertNotIn("Too many open files", log)

    def test_an_operator_gets_into_a_full_node(self):
        self.node.start("--max-connections", "2")
        self.assertEqual([False, False, True], [b"C53300" in self.log_in() for _ in range(3)])
        self.assertEqual(["3"], self.node.sql("SELECT count(*) FROM isochron.sessions"))

    def test_database_names(self):
        self.node.start("--database-names", "app")
        for name in ["isochron", "postgres", "app"]:
            self.assertIn(b"server_version", self.log_in(name))
        self.assertIn(b'C3D000\0Mdatabase "app_test" does not exist', self.log_in("app_test"))

    def test_the_name_of_the_role_leads_to_isochron_unless_a_database_has_it(self):
        self.node.start()
        self.node.sql("CREATE TABLE t AS SELECT 'row of ' || current_database()")
        self.assertIn(b"row of isochron", self.run_in("ada", "TABLE t"))
        self.assertEqual(["isochron"], self.node.sql("SELECT current_database()", user="grace"))
        self.assertIn(b"C3D000", self.log_in("grace"))  # The role is ada.
        self.assertIn(b"CREATE DATABASE", self.run_in("ada", "CREATE DATABASE ada"))
        self.assertIn(b"C42P01", self.run_in("ada", "TABLE t"))

    def test_databases_are_separate(self):
        self.node.start("--database-names", "app")
        self.node.sql("CREATE DATABASE shop")
        for name in ["isochron", "postgres", "shop"]:
            self.run_in(name, f"CREATE TABLE t AS SELECT 'row of {name}'")
        for name, home in [("app", b"isochron"), ("postgres", b"postgres"), ("shop", b"shop")]:
            self.assertIn(b"row of " + home, self.run_in(name, "TABLE t"))
        self.assertIn(b"C42P04", self.run_in("shop", "CREATE DATABASE app"))
        self.assertIn(b"C55006", self.run_in("shop", "DROP DATABASE shop"))
        self.node.sql("DROP DATABASE shop WITH (FORCE)")  # Its sessions are still open.
        self.assertIn(b"C3D000", self.log_in("shop"))
        self.node.sql("CREATE DATABASE shop")
        self.assertIn(b"C42P01", self.run_in("shop", "TABLE t"))

    def test_postgres_is_an_alias_in_a_cluster_of_edition_1(self):
        self.node.start()
        self.node.sql("CREATE TABLE t AS SELECT 'old row'")
        self.node.stop()
        pathlib.Path(self.node.data, "edition").write_text("1\n")
        self.node.start()
        self.assertIn(b"old row", self.run_in("postgres", "TABLE t"))

    def test_names_are_escaped_in_the_log(self):
        self.node.start("--database-names", "*")
        self.assertIn(b"server_version", self.log_in("\x1b[1m\x9b"))
        log = pathlib.Path(self.node.log)
        until("the escaped name", lambda: r'database="\033[1m\302\233"' in log.read_text())

    def test_the_shutdown_error_waits_for_the_next_statement(self):
        # If 57P01 arrives together with the previous result, libpq takes it for a notice.
        self.node.start()
        client = self.connect(self.node.sql_port)
        self.log_in(client=client)
        stopped = time.monotonic()
        self.node.process.terminate()
        self.assertIn(b"C57P01", self.ask(client, b""))
        self.assertGreaterEqual(time.monotonic() - stopped, 0.2)


if __name__ == "__main__":
    unittest.main()
