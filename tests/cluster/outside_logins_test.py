"""Tests logins by LDAP against OpenLDAP's slapd, and by token against npm's oidc-provider.

Usage: outside_logins_test.py ISOCHRON [CLASS ...]
"""

import base64
import concurrent.futures
import contextlib
import hmac
import http.client
import json
import os
import shutil
import signal
import ssl
import subprocess
import sys
import time
import unittest
import urllib.parse
from pathlib import Path

from login_kit import PROXY, Authority, LoginCase, listens, proxy_line
from node_process import LIMIT, free_port, until

LoginCase.isochron = str(Path(sys.argv.pop(1)).resolve())
SLAPD = shutil.which("slapd", path=os.environ["PATH"] + ":/usr/sbin")

# With bind_anon_dn, a bind without a password succeeds, as it does in Active Directory.
SLAPD_CONFIG = """objectclass (1.3.6.1.4.1.32473.1 NAME 'thing' SUP top STRUCTURAL
  MAY (cn $ uid $ userPassword $ description))
allow bind_anon_dn
modulepath {unpacked}:/usr/lib/ldap
moduleload ppolicy.so
TLSCertificateFile {certificate}
TLSCertificateKeyFile {key}
database ldif
suffix "cn=corp"
directory {folder}
access to * by dn.exact="cn=reader,cn=corp" read by * auth
overlay ppolicy
ppolicy_default "cn=policy,cn=corp"
"""
TODAY = time.strftime("%Y%m%d%H%M%SZ", time.gmtime())
ENTRIES = {
    "cn=corp": "cn: corp",
    "cn=reader,cn=corp": "cn: reader\nuserPassword: marked-reader",
    "cn=guests,cn=corp": "cn: guests",
    "cn=policy,cn=corp": "cn: policy\nobjectClass: pwdPolicy\npwdAttribute: userPassword\n"
                         "pwdMaxAge: 86400\npwdLockout: TRUE",
    "uid=fresh,cn=corp": "uid: fresh\nuserPassword: marked-fresh\npwdChangedTime: " + TODAY,
    "uid=expired,cn=corp": "uid: expired\nuserPassword: marked-expired\n"
                           "pwdChangedTime: 20200101000000Z",
    # This time locks an account until an administrator unlocks it.
    "uid=locked,cn=corp": "uid: locked\nuserPassword: marked-locked\n"
                          "pwdAccountLockedTime: 000001010000Z",
    "uid=ada,cn=corp": "uid: ada\nuserPassword: marked-ada\ndescription: analyst",
    "uid=bob,cn=corp": "uid: bob\nuserPassword: marked-bob",
    "uid=staff,cn=corp": "uid: staff\nuserPassword: marked-staff",
    "uid=stranger,cn=corp": "uid: stranger\nuserPassword: marked-stranger",
    "uid=twin,cn=corp": "uid: twin\nuserPassword: marked-twin",
    "uid=twin,cn=guests,cn=corp": "uid: twin\nuserPassword: marked-twin",
    "cn=odd,cn=corp": "cn: odd\nuid: smith, j (*)\nuserPassword: marked-odd",
}


def end(process: subprocess.Popen) -> None:
    process.kill()
    process.wait()


class OutsideCase(LoginCase):
    METHOD = ""

    def assert_refused(self, user, password, reason, message=None):
        """Tries SQL and the console. Only the audit trail may tell the reason."""
        told = message or f'{self.METHOD} authentication failed for user "{user}"'
        with self.subTest(user=user, reason=reason):
            self.expect_audit(user, reason)
            self.expect_audit(user, reason, "CONSOLE")
            wire = self.wire()
            wire.start_tls(self.company.pem)
            state = "57P03" if message else "28000"
            self.assertEqual(f"{state} {told}", wire.log_in(user, password))
            self.assertEqual((503 if message else 401, {"message": told}),
                             self.post(self.browser(), "login", user=user, password=password))

    def assert_unavailable(self, user, password, reason):
        self.assert_refused(user, password, reason,
                            f"{self.METHOD} authentication is not available now")

    def assert_admitted(self, user, password):
        self.assertEqual(user, self.log_in(user, password))
        browser = self.browser()
        token = self.post(browser, "login", user=user, password=password)[1]["token"]
        self.assertEqual(user, self.console_user(browser, token))
        return browser, token

    def check_clear_text(self, rule, password):
        for option, outcome in ("", "only with TLS"), (" clientcleartext=1", "ok"):
            self.use_rules(rule + option)
            remote = self.wire(proxy_line("203.0.113.9"), PROXY)
            self.assertIn(outcome, remote.log_in("ada", password))
            self.assertEqual(bool(option), remote.asked_for_password)

    def count_calls(self):
        names = []
        for thread in Path(f"/proc/{self.node.process.pid}/task").iterdir():
            with contextlib.suppress(OSError):  # The thread has ended.
                names.append((thread / "comm").read_text())
        return names.count("login\n")

    def check_silence(self, server, rule, password):
        """The server stands still, while more clients wait for it than the node has threads."""
        pool = self.enterContext(concurrent.futures.ThreadPoolExecutor(40))
        self.addCleanup(server.send_signal, signal.SIGCONT)
        self.expect_audit("ada", "does not answer in time")
        server.send_signal(signal.SIGSTOP)
        self.use_rules(rule + " timeout=1")
        with self.logs("warning server.login_service_failed"):
            self.assertEqual({f"{self.METHOD} authentication is not available now"},
                             set(pool.map(self.log_in, ["ada"] * 40, [password] * 40)))
        until("the end of the abandoned calls", lambda: self.count_calls() == 0)

        self.use_rules("host all bob all password", rule + " timeout=50")
        logins = [pool.submit(self.log_in, "ada", password) for _ in range(40)]
        until("a call", self.count_calls)
        self.node.sql("CREATE TABLE meanwhile (); DROP TABLE meanwhile")
        self.assertEqual("bob", self.log_in("bob", "pencil"))
        self.assertLessEqual(self.count_calls(), 16)
        self.assertFalse(any(login.done() for login in logins))
        server.send_signal(signal.SIGCONT)
        self.assertEqual({"ada"}, {login.result() for login in logins})


@unittest.skipUnless(SLAPD, "slapd is missing; run scripts/setup")
class Ldap(OutsideCase):
    METHOD = "LDAP"
    BIND = 'ldapprefix=uid= ldapsuffix=",cn=corp"'

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        certificate, key = cls.company.issue("directory")
        folder = cls.folder / "directory"
        folder.mkdir()
        config = cls.folder / "slapd.conf"
        # An unpacked slapd has its library and its module beside it.
        unpacked = os.path.dirname(SLAPD)
        config.write_text(SLAPD_CONFIG.format(certificate=certificate, key=key, folder=folder,
                                              unpacked=unpacked))
        environment = {**os.environ, "LD_LIBRARY_PATH": unpacked}
        entries = "".join(f"dn: {name}\nobjectClass: thing\n{rest}\n\n"
                          for name, rest in ENTRIES.items())
        subprocess.run([SLAPD, "-T", "add", "-f", config], input=entries, text=True, check=True,
                       env=environment)
        cls.port, cls.tls_port = free_port(), free_port()
        urls = f"ldap://127.0.0.1:{cls.port} ldaps://127.0.0.1:{cls.tls_port} " \
            f"ldaps://{PROXY}:{cls.tls_port}"
        cls.slapd = subprocess.Popen([SLAPD, "-d", "0", "-f", config, "-h", urls], env=environment)
        cls.addClassCleanup(end, cls.slapd)
        until("slapd", lambda: listens(cls.tls_port))
        cls.reader = cls.folder / "reader"
        cls.reader.write_text("marked-reader\n")
        cls.search = f'ldapbasedn=cn=corp ldapbinddn="cn=reader,cn=corp" ' \
            f"ldapbindpasswdfile={cls.reader}"
        cls.start_node("--sql-proxies", PROXY)
        cls.node.sql('CREATE USER twin; CREATE USER "smith, j (*)"; CREATE USER "a*";'
                     ' CREATE USER "twin,cn=guests"')

    def rule(self, names, role="all", server="127.0.0.1", ca=None):
        return (f'host all {role} all ldap ldapserver="{server}" ldapport={self.tls_port}'
                f" ldapscheme=ldaps cafile={ca or self.company.pem} {names}")

    def check_usual_refusals(self):
        self.assert_admitted("ada", "marked-ada")
        self.assert_refused("ada", "marked-wrong", "Invalid credentials")
        self.assert_refused("ada", "pencil", "Invalid credentials")
        self.assert_refused("bob", "marked-ada", "Invalid credentials")
        self.assert_refused("ada", "", "the password is empty")
        self.assertIn("not permitted to log in", self.log_in("staff", "marked-staff"))
        self.assertIn("does not exist", self.log_in("stranger", "marked-stranger"))
        status, _ = self.post(self.browser(), "login", user="stranger", password="marked-stranger")
        self.assertEqual(401, status)

    def test_a_simple_bind(self):
        self.use_rules(self.rule(self.BIND))
        self.check_usual_refusals()
        self.assert_refused("twin,cn=guests", "marked-twin", "special in LDAP")
        for name in "ada ", "ad\\61", "a*", "ada+cn=x":
            self.assert_refused(name, "marked-ada", "special in LDAP")

    def test_a_search_and_a_bind(self):
        self.use_rules(self.rule(self.search))
        self.check_usual_refusals()
        self.assert_admitted("smith, j (*)", "marked-odd")
        for name in "a*", "*", "ada)(uid=ada", "ad\\61":
            self.assert_refused(name, "marked-ada", "no entry")
        self.assert_refused("twin", "marked-twin", "several entries")
        self.reader.write_text("marked-stale")
        self.addCleanup(self.reader.write_text, "marked-reader")
        self.assert_unavailable("ada", "marked-ada", "the bind as ldapbinddn failed")
        self.assert_nowhere("marked-")

    def test_an_expired_password_and_a_locked_account(self):
        self.node.sql("CREATE USER fresh; CREATE USER expired; CREATE USER locked")
        for names in self.BIND, self.search:
            self.use_rules(self.rule(names))
            self.assert_admitted("fresh", "marked-fresh")
            self.assert_refused("expired", "marked-expired", "Invalid credentials")
            self.assert_refused("locked", "marked-locked", "Invalid credentials")

    def test_a_filter_shuts_out_a_user_and_new_rules_end_a_login_of_the_console(self):
        self.use_rules(self.rule(self.search))
        browser, token = self.assert_admitted("bob", "marked-bob")
        self.use_rules(self.rule(self.search + " timeout=20"))
        self.assertEqual("bob", self.console_user(browser, token))
        self.use_rules(self.rule(
            self.search + ' ldapsearchfilter="(&(uid=$username)(description=analyst))"'))
        self.assert_admitted("ada", "marked-ada")
        self.assert_refused("bob", "marked-bob", "no entry")
        self.assertEqual(401, self.console_user(browser, token))

    def test_the_server_must_prove_itself(self):
        other = Authority(self.folder / "other").pem
        plain = f"ldap ldapserver=127.0.0.1 ldapport={self.port} {self.BIND}"
        self.use_rules(f"host all ada all {plain} ldaptls=1 cafile={self.company.pem}",
                       f"host all bob all {plain} servercleartext=1",
                       f"host all staff all {plain} ldaptls=1 cafile={other}",
                       self.rule(self.BIND, "twin", ca=other),
                       self.rule(self.BIND, "stranger", server=PROXY))
        self.assert_admitted("ada", "marked-ada")
        self.assert_admitted("bob", "marked-bob")
        for user in "staff", "twin", "stranger":
            self.assert_unavailable(user, f"marked-{user}", "TLS with the authorities")

    def test_a_password_needs_tls(self):
        self.check_clear_text(self.rule(self.BIND), "marked-ada")

    def test_a_server_is_down_or_silent(self):
        self.use_rules(self.rule(self.BIND, "bob", server="127.0.0.3"),
                       self.rule(self.BIND, server="127.0.0.3 127.0.0.1"))
        self.assert_unavailable("bob", "marked-bob", "Connection refused")
        self.assert_admitted("ada", "marked-ada")
        self.check_silence(self.slapd, self.rule(self.BIND), "marked-ada")


def encoded(value: dict | bytes) -> str:
    data = value if isinstance(value, bytes) else json.dumps(value).encode()
    return base64.urlsafe_b64encode(data).decode().rstrip("=")


def claims_of(token: str) -> dict:
    return json.loads(base64.urlsafe_b64decode(token.split(".")[1] + "=="))


@unittest.skipUnless(shutil.which("npm"), "npm is not installed")
class Oidc(OutsideCase):
    METHOD = "OIDC"

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.program = cls.folder / "oidc"
        shutil.copytree(Path(__file__).parent / "oidc", cls.program)
        subprocess.run(["npm", "ci", "--ignore-scripts", "--prefer-offline", "--no-audit",
                        "--no-fund"], cwd=cls.program, check=True)
        for name in "first", "second":
            cls.company.run("genpkey", "-algorithm", "RSA", "-out", name)
        cls.company.run("genpkey", "-algorithm", "EC", "-pkeyopt", "ec_paramgen_curve:P-256",
                        "-out", "curve")
        cls.https = cls.company.issue("provider")
        cls.start_node("--sql-proxies", PROXY)

    def setUp(self):
        self.port = free_port()
        self.provider = self.start_provider(self.port, "first", "curve")

    def start_provider(self, port, *keys):
        process = subprocess.Popen(["node", self.program / "provider.mjs", str(port), *self.https,
                                    *(self.company.folder / key for key in keys)])
        self.addCleanup(end, process)
        until("the provider", lambda: listens(port))
        return process

    def rule(self, options="", role="all", ca=None):
        return (f"host all {role} all oidc issuer=https://127.0.0.1:{self.port} audience=db"
                f" cafile={ca or self.company.pem} {options}")

    def token(self, user="ada", audience="db", seconds=600, algorithm="RS256", port=None):
        connection = http.client.HTTPSConnection(
            "127.0.0.1", port or self.port, timeout=LIMIT,
            context=ssl.create_default_context(cafile=self.company.pem))
        self.addCleanup(connection.close)
        form = {"grant_type": "client_credentials",
                "resource": f"urn:{audience}:{seconds}:{algorithm}"}
        connection.request("POST", "/token", urllib.parse.urlencode(form), {
            "Content-Type": "application/x-www-form-urlencoded",
            "Authorization": "Basic " + base64.b64encode(f"{user}:secret".encode()).decode()})
        return json.load(connection.getresponse())["access_token"]

    def signed(self, claims, key="first", **header):
        """Makes a token that the provider would not."""
        text = f"{encoded({'alg': 'RS256', 'kid': 'first'} | header)}.{encoded(claims)}"
        signature = subprocess.run(["openssl", "dgst", "-sha256", "-sign", key], check=True,
                                   cwd=self.company.folder, input=text.encode(),
                                   capture_output=True).stdout
        return f"{text}.{encoded(signature)}"

    def test_only_a_token_for_this_audience_and_role_admits(self):
        self.use_rules(self.rule())
        for algorithm in "RS256", "PS256", "ES256":
            self.assert_admitted("ada", self.token(algorithm=algorithm))
        good, other_port = self.token(), free_port()
        self.start_provider(other_port, "first")
        self.assert_refused("ada", self.token(port=other_port), "another issuer")
        self.assert_refused("ada", self.token(audience="mail"), "another audience")
        self.assert_refused("bob", good, "does not name this role")
        self.assert_refused("ada", "", "the password is empty")
        self.assert_refused("ada", "pencil", "not a signed JSON Web Token")
        for place in range(3):
            for broken in ("l=", "abcde===", "l=ca"):
                parts = good.split(".")
                parts[place] = broken
                self.assert_refused("ada", ".".join(parts), "not a signed JSON Web Token")
        self.assert_refused("ada", good + "A" * 40000, "longer than")
        self.assertIn("does not exist", self.log_in("stranger", self.token("stranger")))
        self.assert_nowhere(*good.split(".")[1:])

    def test_a_forged_token_is_refused(self):
        self.use_rules(self.rule())
        good = self.token()
        claims, (header, payload, signature) = claims_of(good), good.split(".")
        self.assert_admitted("ada", self.signed(claims | {"aud": ["mail", "db"]}))
        public = self.company.run("pkey", "-in", "first", "-pubout").encode()
        keyed = f"{encoded({'alg': 'HS256', 'kid': 'first'})}.{payload}"
        keyed += "." + encoded(hmac.digest(public, keyed.encode(), "sha256"))
        for token, reason in [
            (f"{encoded({'alg': 'none'})}.{payload}.", "signed"),
            (f"{encoded({'alg': 'none', 'kid': 'first'})}.{payload}.{signature}", "signed"),
            (keyed, "not signed with RSA or ECDSA"),
            (f"{header}.{encoded(claims | {'exp': 2 ** 40})}.{signature}", "no key"),
            (self.signed(claims, key="second"), "no key"),
            (self.signed(claims, crit=["new"], new=1), "an extension"),
            (self.signed(claims | {"exp": None}), "no time of expiry"),
            (self.signed(claims | {"nbf": time.time() + 500}), "not valid yet"),
        ]:
            self.assert_refused("ada", token, reason)

    def test_another_claim_names_the_role(self):
        self.use_rules(self.rule("claim=email", "bob"), self.rule("claim=roles"))
        claims = claims_of(self.token("stranger"))
        groups = [f"group-{number}" for number in range(1000)]
        self.assert_admitted("ada", self.signed(claims | {"roles": [*groups, "ada"]}))
        self.assert_refused("ada", self.token(), "claim roles does not name")
        self.assert_admitted("bob", self.signed(claims | {"email": "bob", "email_verified": True}))
        self.assert_refused("bob", self.signed(claims | {"email": "bob", "email_verified": False}),
                            "not verified")

    def test_a_token_expires_and_ends_its_login_of_the_console(self):
        self.use_rules(self.rule())
        self.assert_admitted("ada", self.token())
        token = self.token(seconds=8)
        browser, login = self.assert_admitted("ada", token)
        until("the end of the login", lambda: self.console_user(browser, login) == 401)
        self.assert_refused("ada", token, "has expired")

    def test_a_new_key_admits_at_once_and_a_revoked_one_no_longer(self):
        self.use_rules(self.rule("keycache=1", "bob"), self.rule())
        old = self.token()
        self.assert_admitted("ada", old)
        end(self.provider)
        self.assert_admitted("ada", old)
        provider = self.start_provider(self.port, "second")
        of_bob = self.token("bob")
        self.assert_admitted("ada", self.token())
        self.assert_refused("ada", old, "no key of the provider")
        self.assert_admitted("bob", of_bob)
        end(provider)
        self.start_provider(self.port, "first")
        until("the end of the kept keys", lambda: "failed" in self.log_in("bob", of_bob))

    def test_a_token_needs_tls(self):
        self.check_clear_text(self.rule(), self.token())

    def test_a_provider_is_false_down_or_silent(self):
        self.use_rules(self.rule(role="bob", ca=Authority(self.folder / "other").pem),
                       self.rule(role="staff").replace(" audience", "/ audience"))
        token = self.token()
        self.assert_unavailable("bob", self.token("bob"), "certificate")
        self.assert_unavailable("staff", token, "does not name this issuer")
        self.check_silence(self.provider, self.rule("keycache=1"), token)
        end(self.provider)
        until("the end of the kept keys", lambda: self.log_in("ada", token) != "ada")
        self.assert_unavailable("ada", token, "connect")


if __name__ == "__main__":
    unittest.main()
