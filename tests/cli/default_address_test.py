"""A command asks for an address if psql's variables and the default address name two servers.

The test runs in a network namespace of its own, where it owns the default address.

Usage: default_address_test.py ISOCHRON
"""

import os
import pathlib
import subprocess
import sys
import tempfile
import unittest

import network
from node_process import LIMIT, Node, until

sys.path.append(str(pathlib.Path(__file__).parents[1] / "applications"))
from databases import HAS_POSTGRESQL, postgresql  # noqa: E402

ISOCHRON = os.path.abspath(sys.argv.pop(1))
INSIDE = "ISOCHRON_IN_OWN_NETWORK"
SKIPPED = 77


class DefaultAddress(unittest.TestCase):
    def command(self, words, variables, status=0):
        done = subprocess.run([ISOCHRON, *words], env=variables, cwd=self.folder, text=True,
                              capture_output=True, timeout=LIMIT, check=False)
        self.assertEqual(status, done.returncode, done.stdout + done.stderr)
        return done.stdout + done.stderr

    def test_the_user_must_choose_between_two_servers(self):
        self.folder = self.enterContext(tempfile.TemporaryDirectory())
        other = self.enterContext(postgresql())
        variables = other.environment()
        version = ["sql", "-Atc", "SELECT version()"]
        bank = ["bank", "--duration", "0"]

        # Without a node, the variables are all there is.
        self.assertNotIn("Isochron", self.command(version, variables))
        self.assertIn(f"Connected to PostgreSQL at 127.0.0.1:{other.port}, database postgres.",
                      self.command(bank, variables))
        self.assertIn("needs a node of Isochron",
                      self.command(["commit-wait"], variables, status=2))
        other.psql("COMMENT ON TABLE bank_accounts IS NULL")
        self.command(bank, variables)
        other.psql("DROP TABLE bank_accounts; CREATE TABLE bank_accounts (iban text)")
        self.assertIn("has not made it", self.command(bank, variables, status=2))

        node = Node(ISOCHRON, self.folder, 1, ports=[6433, 5433, 8433])
        self.addCleanup(node.end)
        node.start()
        until("the node answers", node.answers)
        services = pathlib.Path(self.folder, "services")
        services.write_text(f"[app]\nhostaddr=127.0.0.1\nport={other.port}\nuser=postgres\n"
                            "dbname=postgres\n")
        service = {"PGSERVICEFILE": str(services), "PGSERVICE": "app"}
        for words in (["sql", "-c", "CREATE TABLE t ()"], bank, ["tpcc"], ["commit-wait"],
                      ["shards"], ["changes"], ["import", "/dev/null"], ["debug"]):
            for chosen in (variables, service):
                with self.subTest(words=words, service=chosen is service):
                    self.assertRegex(self.command(words, chosen, status=2),
                                     r"\Aisochron: PGHOST.* leads to PostgreSQL .*--at.*\n\Z")
        self.assertIn("(0 rows)", other.psql("SELECT FROM pg_class WHERE relname = 't'"))

        self.assertNotIn("Isochron", self.command([*version, "-p", str(other.port)], variables))
        self.assertIn("Isochron", self.command([*version, "--at", "5433"], variables))
        self.assertIn("Isochron", self.command(version, {"PGHOST": "127.0.0.1"}))


def main():
    if INSIDE in os.environ:
        return unittest.main()
    obstacle = network.why_not() if HAS_POSTGRESQL else "PostgreSQL is not installed"
    if obstacle is not None:
        print(f"skipped: {obstacle}")
        return SKIPPED
    with network.Network(["laptop"]) as net:
        return subprocess.call([*net.inside("laptop"), sys.executable, "-B", __file__, ISOCHRON],
                               env={**os.environ, INSIDE: "1"})


if __name__ == "__main__":
    sys.exit(main())
