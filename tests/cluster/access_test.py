"""Tests authentication with roles and passwords over TLS, from psql and the SQL shell.

Usage: access_test.py ISOCHRON
"""

import base64
import hashlib
import hmac
import os
import shutil
import subprocess
import sys
import tempfile
import unittest

from node_process import LIMIT, Node

ISOCHRON = sys.argv.pop(1)


@unittest.skipUnless(
    shutil.which("psql") and shutil.which("openssl"), "psql or openssl is not installed"
)
class Access(unittest.TestCase):
    def setUp(self):
        self.folder = tempfile.TemporaryDirectory()
        self.certificate = os.path.join(self.folder.name, "node.pem")
        key = os.path.join(self.folder.name, "node.key")
        subprocess.run(
            [
                "openssl", "req", "-x509", "-newkey", "ec",
                "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes", "-subj", "/CN=localhost",
                "-addext", "subjectAltName=DNS:localhost", "-keyout", key, "-out", self.certificate,
            ],
            check=True,
            capture_output=True,
        )
        self.tls = ["--ca", self.certificate, "--certificate", self.certificate, "--key", key]
        self.node = Node(ISOCHRON, self.folder.name, 1)
        self.node.start(*self.tls)
        self.node.sql("CREATE ROLE ada LOGIN PASSWORD 'pencil'; CREATE ROLE app PASSWORD 'pencil'")

    def tearDown(self):
        self.node.end()
        self.folder.cleanup()

    def restart(self, *allow):
        self.node.stop()
        self.node.start(*self.tls, "--allow", *allow)

    def connect(self, program, user, password, sslmode):
        address = (
            f"postgresql://{user}@localhost:{self.node.sql_port}/isochron"
            f"?sslmode={sslmode}&sslrootcert={self.certificate}"
        )
        command = {
            "psql": ["psql", "-X", "-A", "-t", address],
            "shell": [ISOCHRON, "sql", address, "-A", "-t"],
        }[program]
        done = subprocess.run(
            [*command, "-c", "SELECT current_user"],
            capture_output=True,
            text=True,
            timeout=LIMIT,
            check=False,
            env={**os.environ, "PGPASSWORD": password},
        )
        return done.stdout.strip() if done.returncode == 0 else done.stderr.split("\n")[0]

    def test_a_password_over_tls(self):
        self.restart("all password tls")
        for program in ["psql", "shell"]:
            with self.subTest(program):
                self.assertEqual("ada", self.connect(program, "ada", "pencil", "verify-full"))
                self.assertIn(
                    'password authentication failed for user "ada"',
                    self.connect(program, "ada", "crayon", "require"),
                )
                self.assertIn(
                    'password authentication failed for user "eve"',
                    self.connect(program, "eve", "pencil", "require"),
                )
                self.assertIn(
                    'role "app" is not permitted to log in',
                    self.connect(program, "app", "pencil", "require"),
                )
                self.assertIn("only with TLS", self.connect(program, "ada", "pencil", "disable"))

    def test_channel_binding_and_passwords_beyond_ascii(self):
        passwords = [
            "pass\u00a0word", "\u2168", "\ufb01", "e\u0301", "\u00ad", "a\u200bb", "a\u0340",
            "\u2168\U0001f600", "\u0627\u00a01",
        ]
        self.node.sql("".join(f"CREATE USER u{i} PASSWORD '{p}';" for i, p in enumerate(passwords)))
        self.restart("all password tls")
        for i, password in enumerate(passwords):
            user = self.connect("psql", f"u{i}", password, "require&channel_binding=require")
            self.assertEqual(f"u{i}", user)
        self.assertEqual(
            "ada", self.connect("psql", "ada", "pencil", "require&channel_binding=disable")
        )

    def test_an_empty_password_is_no_password(self):
        salted = hashlib.pbkdf2_hmac("sha256", b"", b"salt", 4096)
        parts = [
            b"salt",
            hashlib.sha256(hmac.digest(salted, b"Client Key", "sha256")).digest(),
            hmac.digest(salted, b"Server Key", "sha256"),
        ]
        hashed = "SCRAM-SHA-256$4096:{}${}:{}".format(
            *(base64.b64encode(p).decode() for p in parts)
        )
        self.node.sql(f"ALTER ROLE ada PASSWORD ''; ALTER ROLE app PASSWORD '{hashed}'")
        self.assertEqual(["0"], self.node.sql("SELECT count(rolpassword) FROM pg_authid"))

    def test_the_first_rule_that_fits(self):
        self.restart("10.0.0.0/8 trust", "local password")
        self.assertEqual("ada", self.connect("psql", "ada", "pencil", "disable"))
        self.restart("10.0.0.0/8 trust")
        self.assertIn(
            "takes no clients from your address", self.connect("psql", "ada", "pencil", "disable")
        )


if __name__ == "__main__":
    unittest.main()
