"""Tests access rules, client certificates and the PROXY protocol, on SQL and in the console.

Usage: logins_test.py ISOCHRON [CLASS ...]
"""

import contextlib
import os
import socket
import struct
import subprocess
import sys
import unittest
from pathlib import Path

from login_kit import PROXY, Authority, LoginCase, proxy_line, replace_file
from node_process import LIMIT, Node, until

LoginCase.isochron = str(Path(sys.argv.pop(1)).resolve())
SIGNATURE = b"\r\n\r\n\0\r\nQUIT\n"


def binary_header(client: str, more: bytes = b"") -> bytes:
    ipv6 = ":" in client
    address = socket.inet_pton(socket.AF_INET6 if ipv6 else socket.AF_INET, client)
    rest = address + bytes(len(address)) + struct.pack("!HH", 4711, 5433) + more
    return SIGNATURE + struct.pack("!BBH", 0x21, 0x21 if ipv6 else 0x11, len(rest)) + rest


class Rules(LoginCase):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.start_node("--database-names", "app", "*")
        cls.node.sql("CREATE DATABASE shop")

    def use_usual_rules(self):
        self.use_rules("host isochron bob all reject  # Also under its aliases.",
                       "hostssl shop +staff all trust",
                       "hostssl shop,isochron ada,bob 127.0.0.0 255.0.0.0 \\\n scram-sha-256")

    def test_a_rule_names_roles_and_databases(self):
        self.use_usual_rules()
        self.expect_audit("bob", "an access rule rejects")
        for name in "isochron", "app", "unlisted", "bob":
            self.assertIn("an access rule rejects", self.log_in("bob", "pencil", dbname=name))
            self.assertEqual("ada", self.log_in("ada", "pencil", dbname=name))
        self.assertEqual("ada", self.log_in("ada", dbname="shop"))
        self.assertEqual("bob", self.log_in("bob", "pencil", dbname="shop"))
        self.assertIn("no password supplied", self.log_in("bob", dbname="shop"))
        self.assertIn("authentication failed", self.log_in("bob", "crayon", dbname="shop"))
        self.assertIn("no access rule admits", self.log_in("ada", "pencil", dbname="postgres"))
        self.assertIn("without TLS", self.log_in("ada", dbname="shop", sslmode="disable"))
        self.node.sql("GRANT staff TO bob")
        self.assertEqual("bob", self.log_in("bob", dbname="shop"))
        self.node.sql("REVOKE staff FROM bob")
        self.assertIn("no password supplied", self.log_in("bob", dbname="shop"))

    def test_an_unlisted_alias_gets_round_no_rule_and_gains_none(self):
        self.use_rules("host sales bob all reject", "host sameuser ada all reject",
                       "host sales ada all trust", "all password")
        self.assertIn("rejects", self.log_in("bob", "pencil", dbname="sales"))
        self.assertIn("rejects", self.log_in("ada", "pencil", dbname="ada"))
        self.assertIn("no password supplied", self.log_in("ada", dbname="sales"))
        self.assertEqual("ada", self.log_in("ada", "pencil", dbname="sales"))

    def test_the_console_shows_its_form_if_some_role_has_a_password(self):
        self.addCleanup(self.use_rules)
        browser = self.browser()
        for rules, status in [("host all isochron all reject\nall password tls", 401),
                              ("host all all all reject\nall password tls", 403)]:
            with self.logs("server.rules_reloaded"):
                replace_file(self.rules_file, rules)
            self.assertEqual(status, self.post(browser, "login")[0])

    def test_the_console_refuses_a_long_user_name(self):
        self.assertEqual((401, {"message": "A user name has at most 63 bytes."}),
                         self.post(self.browser(), "login", user="u" * 60000, password="x"))

    def test_the_log_cuts_a_long_user_name(self):
        self.use_rules("host all all all reject")
        with self.logs("uuu ..."):
            self.assertIn("rejects", self.wire().log_in("u" * 5000))
        self.assertNotIn("u" * 600, self.log())

    def test_the_console_obeys_the_rules_of_each_database_and_a_reload(self):
        self.use_usual_rules()
        browser = self.browser()
        self.expect_audit("bob", "No --allow rule", "CONSOLE")
        self.expect_audit("ada", "password is required", "CONSOLE")
        self.assertEqual(403, self.post(browser, "login", user="bob", password="pencil")[0])
        self.assertEqual(401, self.post(browser, "login", user="ada", password="")[0])
        token = self.post(browser, "login", user="ada", password="pencil")[1]["token"]
        self.assertEqual("ada", self.console_user(browser, token, database="shop"))
        self.assertEqual(403, self.console_user(browser, token, database="postgres"))
        self.assertEqual(403, self.post(browser, "query", token, database="postgres", text="")[0])
        session = self.enterContext(contextlib.closing(self.connect("ada", "pencil")))
        self.use_rules()
        self.assertEqual(403, self.console_user(browser, token))
        self.assertIn("no access rule admits", self.log_in("ada", "pencil"))
        session.cursor().execute("SELECT 1")

    def test_a_wrong_file_keeps_the_rules(self):
        self.use_usual_rules()
        good = self.rules_file.read_text()
        self.addCleanup(replace_file, self.rules_file, good)
        for text, reason in [("local trust\nhost all all all peer", "line 2: the method must be"),
                             ("hostssl all all all cert", "needs --client-ca"),
                             (None, "No such file")]:
            with self.logs(reason):
                replace_file(self.rules_file, text) if text else self.rules_file.unlink()
            self.assertIn("warning server.rules_refused", self.log())
            self.assertEqual("ada", self.log_in("ada", "pencil"))
            self.assertIn("rejects", self.log_in("bob", "pencil"))

    def test_a_node_warns_of_local_trust(self):
        self.assertIn("warning server.local_trust", self.log())
        for number, flags, warns in [(2, [], True), (3, ["--sql-proxies", "local"], False),
                                     (4, ["--allow", "all password"], False),
                                     (6, ["--sql-proxies", PROXY], False),
                                     (7, ["--sql-proxies", "::1"], True)]:
            node = Node(self.isochron, str(self.folder), number)
            self.addCleanup(node.end)
            # The node takes this spelling of loopback for an address that others can reach.
            command = node.command("--shards", "1", *flags)
            command[command.index("--sql") + 1] = f"[::ffff:127.0.0.1]:{node.sql_port}"
            with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as process:
                banner = process.stdout.readline()
                process.terminate()
                banner += process.stdout.read()
            self.assertIn("is running", banner)
            self.assertEqual((warns, warns),
                             ("WARNING: a trust rule" in banner,
                              "server.local_trust" in Path(node.log).read_text()))

    def test_wrong_flags_stop_the_start(self):
        own = ["--server-certificate", self.certificate, "--server-key", self.key]
        node = Node(self.isochron, str(self.folder), 5)
        for flags, reason in [
            (["--allow", "local trust", "--allow-file", "x"], "not both"),
            (["--allow-file", str(self.folder / "none")], "cannot read the rules file"),
            (["--allow", "hostssl all all all cert"], "needs --client-ca"),
            (["--sql-proxies", "all"], "only proxies"),
            (own[:2], "need each other"),
            (["--client-ca", self.company.pem], "needs --server-certificate"),
            (["--client-crl", self.company.pem], "needs --client-ca"),
            ([*own, "--client-ca", self.key], "does not consist of certificates"),
            ([*own, "--client-ca", self.company.pem, "--client-crl", self.key], "revocation lists"),
            (["--ca", self.company.pem, "--certificate", self.certificate, "--key", self.key,
              "--client-ca", self.company.pem], "would admit a node"),
        ]:
            done = subprocess.run(node.command(*flags), capture_output=True, text=True,
                                  timeout=LIMIT, check=False)
            self.assertIn(reason, done.stderr)
            self.assertEqual((True, False), (done.returncode > 0, os.path.exists(node.data)))


class Certificates(LoginCase):
    FAILED = 'certificate authentication failed for user "{}"'

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.nodes = Authority(cls.folder / "nodes")
        cls.node_files = cls.nodes.issue("ada")
        cls.crl = cls.folder / "crl"
        cls.crl.write_text(cls.company.revocations())
        cls.ca, cls.client_ca = cls.folder / "ca", cls.folder / "client-ca"
        cls.ca.write_text(Path(cls.nodes.pem).read_text())
        cls.client_ca.write_text(Path(cls.company.pem).read_text())
        cls.start_node("--ca", str(cls.ca), "--certificate", cls.node_files[0],
                       "--key", cls.node_files[1], "--client-ca", str(cls.client_ca),
                       "--client-crl", str(cls.crl))

    def setUp(self):
        self.use_rules("hostssl all bob all scram-sha-256 clientcert=verify-ca",
                       "hostssl all all all cert")

    def show(self, user, files, password=""):
        return self.log_in(user, password, sslcert=files[0], sslkey=files[1])

    def test_only_a_valid_certificate_with_the_name_of_the_role_admits(self):
        ada = self.company.issue("ada")
        self.assertEqual("ada", self.show("ada", ada))
        past = ("-startdate", "20200101000000Z", "-enddate", "20200102000000Z")
        future = ("-startdate", "20900101000000Z", "-enddate", "20900102000000Z")
        for files, reason in [
            (self.company.issue("ada", *past), "has expired"),
            (self.company.issue("ada", *future), "not yet valid"),
            (self.node_files, "unable to get local issuer"),
            (self.company.issue("bob"), 'common name is "bob"'),
            (self.company.issue("ada/CN=bob"), 'common name is ""'),
            (self.company.issue("ada", extension="extendedKeyUsage=serverAuth"), "purpose"),
            (None, "shown no certificate"),
        ]:
            with self.subTest(reason):
                self.expect_audit("ada", reason)
                self.expect_audit("ada", reason, "CONSOLE")
                self.assertEqual(self.FAILED.format("ada"),
                                 self.show("ada", files) if files else self.log_in("ada", "pencil"))
                self.assertEqual(401, self.post(self.browser(files), "login", user="ada")[0])
        self.assertIn("not permitted to log in", self.show("staff", self.company.issue("staff")))
        self.assertIn("does not exist", self.show("eve", self.company.issue("eve")))
        self.assertEqual("bob", self.show("bob", ada, "pencil"))
        self.assertIn("password authentication failed", self.show("bob", ada, "crayon"))
        self.assertEqual(self.FAILED.format("bob"), self.log_in("bob", "pencil"))

    def test_a_revoked_certificate_is_refused_also_on_an_open_connection_of_the_console(self):
        revoked, kept = self.company.issue("ada"), self.company.issue("ada")
        browser = self.browser(revoked)
        token = self.post(browser, "login")[1]["token"]
        self.assertEqual("ada", self.console_user(browser, token))
        self.assertEqual(401, self.console_user(self.browser(), token))
        self.company.revoke(revoked[0])
        with self.logs("server.certificates_reloaded"):
            replace_file(self.crl, self.company.revocations())
        with self.logs("server.certificates_refused"):
            replace_file(self.crl, self.crl.read_text()[:100])
        self.expect_audit("ada", "certificate revoked")
        self.assertEqual(self.FAILED.format("ada"), self.show("ada", revoked))
        self.assertEqual(401, self.console_user(browser, token))
        self.assertEqual("ada", self.show("ada", kept))

        past = ("-crl_lastupdate", "20200101000000Z", "-crl_nextupdate", "20200102000000Z")
        self.expect_audit("ada", "CRL has expired")
        for flags, outcome in (past, self.FAILED.format("ada")), ((), "ada"):
            with self.logs("server.certificates_reloaded"):
                replace_file(self.crl, self.company.revocations(*flags))
            self.assertEqual(outcome, self.show("ada", kept))

    def test_a_certificate_logs_nobody_in_through_an_http_proxy(self):
        browser = self.browser(self.company.issue("ada"))
        token = self.post(browser, "login")[1]["token"]
        for action, body in ("login", '{"user": "ada"}'), ("node", "{}"):
            browser.request("POST", f"/console/{action}", body, {
                "Content-Type": "application/json", "X-Isochron-Token": token,
                "X-Forwarded-For": "203.0.113.9"})
            response = browser.getresponse()
            self.assertEqual((403, True), (response.status, b"HTTP proxy" in response.read()))

    def test_a_shared_authority_is_refused_and_holds_up_no_revocation(self):
        ada = self.company.issue("ada")
        both = self.ca.read_text() + self.client_ca.read_text()
        for file in self.ca, self.client_ca:
            self.addCleanup(replace_file, file, file.read_text())
            with self.logs("would admit a node"):
                replace_file(file, both)
        self.assertEqual("ada", self.show("ada", ada))
        self.company.revoke(ada[0])
        with self.logs("server.certificates_reloaded"):
            replace_file(self.crl, self.company.revocations())
        self.assertEqual(self.FAILED.format("ada"), self.show("ada", ada))
        newcomer = Node(self.isochron, str(self.folder), 3)
        self.addCleanup(newcomer.end)
        with self.logs("network.caller_refused"):
            newcomer.launch("--join", self.node.address, "--ca", str(self.ca),
                            "--certificate", ada[0], "--key", ada[1])
        self.assertEqual(["1"], self.node.sql("SELECT count(*) FROM isochron.nodes"))

    def test_the_certificate_of_the_ports_is_renewed_and_admits_no_node(self):
        certificate, key = self.company.issue("renewed")
        with self.logs("server.certificates_reloaded"):
            os.replace(key, self.key)
            os.replace(certificate, self.certificate)
        wire, browser = self.wire(), self.browser()
        wire.start_tls(self.company.pem)
        for connection in wire.socket, browser.sock:
            self.assertEqual(((("commonName", "renewed"),),), connection.getpeercert()["subject"])
        browser.request("GET", "/metrics")
        self.assertIn(b'expiry_timestamp_seconds{use="clients"}', browser.getresponse().read())

        # The newcomer trusts both authorities, so only the first node can refuse.
        both = self.folder / "both.pem"
        both.write_text(Path(self.company.pem).read_text() + Path(self.nodes.pem).read_text())
        newcomer = Node(self.isochron, str(self.folder), 2)
        self.addCleanup(newcomer.end)
        with self.logs("network.caller_refused"):
            newcomer.launch("--join", self.node.address, "--ca", str(both),
                            "--certificate", self.certificate, "--key", self.key)
        self.assertEqual(["1"], self.node.sql("SELECT count(*) FROM isochron.nodes"))


class Proxies(LoginCase):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.start_node("--sql-proxies", PROXY, "--http-proxies", PROXY)

    def setUp(self):
        self.use_rules("host all ada 198.51.100.0/24 trust", "host all ada 2001:db8::/32 trust",
                       "local trust", "127.0.0.0/8 trust", "all password")

    def test_rules_views_and_the_trail_see_the_true_client(self):
        in_pieces = self.wire(source=PROXY)
        for byte in binary_header("198.51.100.5"):
            in_pieces.socket.sendall(bytes([byte]))
        with_tls = self.wire(proxy_line("198.51.100.4"), PROXY)
        with_tls.start_tls(self.company.pem)
        headers = [proxy_line("198.51.100.1"), b"PROXY TCP6 2001:db8::1 ::1 4711 5433\r\n",
                   binary_header("198.51.100.2"), binary_header("2001:db8::2"),
                   binary_header("198.51.100.3", b"\x04\x13\x88" + bytes(5000))]
        for wire in [in_pieces, with_tls, *(self.wire(header, PROXY) for header in headers)]:
            self.assertEqual("ok", wire.log_in("ada"))
        self.assertEqual(
            [*(f"198.51.100.{i}" for i in range(1, 6)), "2001:db8::1", "2001:db8::2"],
            sorted(self.node.sql("SELECT client_addr FROM pg_stat_activity"
                                 " WHERE usename = 'ada' AND client_port = 4711")))
        browser = self.browser(header=proxy_line("203.0.113.9"))
        self.assertEqual(401, self.post(browser, "login")[0])
        self.assertEqual(200, self.post(browser, "login", user="bob", password="pencil")[0])
        wanted = {("SQL", "[2001:db8::2]:4711"), ("CONSOLE", "203.0.113.9:4711")}
        until("the true clients in the trail", lambda: wanted <= {
            (one.get("command"), one.get("client_address")) for one in self.records()})

    def test_the_clients_of_a_local_proxy_are_not_local(self):
        for header in (proxy_line("203.0.113.9"), b"PROXY UNKNOWN\r\n", SIGNATURE + b"\x20\0\0\0",
                       SIGNATURE + b"\x21\0\0\0"):
            self.assertEqual("SCRAM", self.wire(header, PROXY).log_in("ada"), header)
        self.assertEqual("ok", self.wire(proxy_line("127.0.0.1"), PROXY).log_in("ada"))

    def test_only_a_named_proxy_may_send_a_header_and_it_must(self):
        for header in proxy_line("198.51.100.1"), binary_header("198.51.100.1"):
            self.assertRegex(self.wire(header).log_in("ada"), "^08P01|^closed")
        for header in (b"", b"PROXY TCP4 198.51.100.1\r\n", proxy_line("198.51.100.256"),
                       b"PROXY TCP4 198.51.100.1 192.0.2.1 65536 1\r\n", b"PROXY " + b"x" * 200,
                       SIGNATURE + b"\x31\x11\0\0", SIGNATURE + b"\x21\x11\0\4abcd"):
            with self.logs("server.proxy_refused"):
                self.assertEqual("closed", self.wire(header, PROXY).log_in("ada"), header)


if __name__ == "__main__":
    unittest.main()
