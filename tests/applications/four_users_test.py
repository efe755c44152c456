"""Gitea and PowerDNS serve four users at once and lose no request, after one ALTER DATABASE.

Usage: four_users_test.py ISOCHRON|postgresql Gitea|PowerDns
Exits with 77 if the program is not on the PATH. README.md says how to get both.
"""

import base64
import contextlib
import http.client
import json
import os
import shutil
import subprocess
import sys
import tempfile
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from databases import isochron, postgresql
from node_process import free_port, until

SERVER = sys.argv.pop(1)
USERS, REQUESTS = range(4), range(10)


class Application(unittest.TestCase):
    """A program with an HTTP interface on `port`, and a database of its own."""

    PROGRAM = ""

    @classmethod
    def setUpClass(cls):
        if SERVER == "postgresql":
            server = cls.enterClassContext(postgresql())
        else:
            server = cls.enterClassContext(isochron(SERVER, 1))[0]
        cls.database = server.create("app")
        server.psql("ALTER DATABASE app SET default_transaction_isolation = 'read committed'")
        cls.folder = Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        cls.port = free_port()

    @classmethod
    def serve(cls, *arguments, **options):
        """Runs the program until the last test has ended."""
        log = cls.enterClassContext(open(cls.folder / "log", "w", encoding="utf-8"))
        process = subprocess.Popen([cls.PROGRAM, *arguments], stdout=log, stderr=log, **options)
        cls.addClassCleanup(process.wait)
        cls.addClassCleanup(process.kill)

        def listens():
            assert process.poll() is None, cls.log()
            with contextlib.suppress(ConnectionError):
                return cls.request("GET", "/", {})[0] != 503
            return False

        until(cls.PROGRAM, listens)

    @classmethod
    def log(cls):
        return (cls.folder / "log").read_text(encoding="utf-8")[-4000:]

    @classmethod
    def request(cls, method, path, headers, body=None):
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", cls.port, 120)) as server:
            headers = {"Content-Type": "application/json", **headers}
            server.request(method, path, body and json.dumps(body), headers)
            response = server.getresponse()
            return response.status, response.read()

    @classmethod
    def call(cls, method, path, headers, body=None):
        """Returns the JSON answer to a request that must succeed."""
        status, answer = cls.request(method, f"/api/v1{path}", headers, body)
        assert status < 300, f"{method} {path}: {status} {answer!r}\n{cls.log()}"
        return answer and json.loads(answer)

    def all_at_once(self, send):
        """Calls send(user, request), with a thread for each user."""
        with ThreadPoolExecutor(len(USERS)) as pool:
            list(pool.map(lambda user: [send(user, request) for request in REQUESTS], USERS))


class Gitea(Application):
    PROGRAM = "gitea"
    PASSWORD = "only-for-this-test"

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        account = "nobody" if os.geteuid() == 0 else None  # Gitea refuses to run as root.
        settings = cls.folder / "app.ini"
        settings.write_text(f"""
            WORK_PATH = {cls.folder}
            [server]
            HTTP_ADDR = 127.0.0.1
            HTTP_PORT = {cls.port}
            DISABLE_SSH = true
            OFFLINE_MODE = true
            [database]
            DB_TYPE = postgres
            HOST = 127.0.0.1:{cls.database.port}
            NAME = app
            USER = postgres
            [security]
            INSTALL_LOCK = true
            PASSWORD_HASH_ALGO = pbkdf2_v1
            [cron.update_checker]
            ENABLED = false
            [log]
            LEVEL = Warn
        """, encoding="utf-8")
        for path in (cls.folder, settings) if account else ():
            shutil.chown(path, account)
        environment = {
            "PATH": os.environ["PATH"], "HOME": str(cls.folder), "GITEA_WORK_DIR": str(cls.folder),
        }
        options = {"user": account, "cwd": cls.folder, "env": environment}
        admin = [
            "--admin", "--username=chief", "--email=chief@example.org", "--password", cls.PASSWORD,
        ]
        for command in (["migrate"], ["admin", "user", "create", *admin]):
            subprocess.run([cls.PROGRAM, "-c", settings, *command], check=True, **options)
        cls.serve("-c", settings, "web", **options)
        for name in (f"user{user}" for user in USERS):
            cls.call("POST", "/admin/users", cls.login("chief"), {
                "username": name, "email": f"{name}@example.org", "password": cls.PASSWORD,
                "must_change_password": False,
            })

    @classmethod
    def login(cls, name):
        secret = base64.b64encode(f"{name}:{cls.PASSWORD}".encode()).decode()
        return {"Authorization": f"Basic {secret}"}

    def open_issues(self, repository_of):
        self.all_at_once(lambda user, request: self.call(
            "POST", f"/repos/{repository_of(user)}/issues", self.login(f"user{user}"),
            {"title": f"issue {request} of user {user}"},
        ))

    def check_issues(self, repository, count):
        issues = self.call("GET", f"/repos/{repository}/issues?limit=50", self.login("chief"))
        self.assertEqual(list(range(1, count + 1)), sorted(issue["number"] for issue in issues))

    def test_each_user_opens_issues_in_a_repository_of_their_own(self):
        for user in USERS:
            self.call("POST", "/user/repos", self.login(f"user{user}"), {"name": "own"})
        self.open_issues(lambda user: f"user{user}/own")
        for user in USERS:
            self.check_issues(f"user{user}/own", len(REQUESTS))

    def test_all_users_open_issues_in_one_repository(self):
        self.call("POST", "/user/repos", self.login("chief"), {"name": "shared"})
        self.open_issues(lambda user: "chief/shared")
        self.check_issues("chief/shared", len(USERS) * len(REQUESTS))


class PowerDns(Application):
    PROGRAM = "pdns_server"
    KEY = {"X-API-Key": "only-for-this-test"}
    ZONES = "/servers/localhost/zones"

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        usr = Path(shutil.which(cls.PROGRAM)).resolve().parents[1]
        schema = usr / "share/pdns-backend-pgsql/schema/schema.pgsql.sql"
        cls.database.psql(schema.read_text(encoding="utf-8"))
        modules = next(usr.glob("lib/*/pdns"))
        cls.serve(
            "--no-config", f"--socket-dir={cls.folder}", f"--module-dir={modules}",
            "--disable-syslog", "--security-poll-suffix=",
            "--local-address=127.0.0.1", f"--local-port={free_port()}",
            "--api", f"--api-key={cls.KEY['X-API-Key']}",
            "--webserver-address=127.0.0.1", f"--webserver-port={cls.port}",
            "--launch=gpgsql", "--gpgsql-host=127.0.0.1", f"--gpgsql-port={cls.database.port}",
            "--gpgsql-user=postgres", "--gpgsql-dbname=app", "--gpgsql-dnssec",
            env={**os.environ, "LD_LIBRARY_PATH": str(modules.parent)},
        )

    def add_records(self, zone_of):
        zones = {zone_of(user) for user in USERS}
        for zone in zones:
            self.call("POST", self.ZONES, self.KEY,
                      {"name": zone, "kind": "Native", "nameservers": [f"ns.{zone}"]})
        self.all_at_once(lambda user, request: self.call(
            "PATCH", f"{self.ZONES}/{zone_of(user)}", self.KEY, {"rrsets": [{
                "name": f"host{user}-{request}.{zone_of(user)}", "type": "A", "ttl": 60,
                "changetype": "REPLACE", "records": [{"content": f"192.0.2.{request + 1}"}],
            }]},
        ))
        stored = [self.call("GET", f"{self.ZONES}/{zone}", self.KEY)["rrsets"] for zone in zones]
        hosts = [rrset for rrsets in stored for rrset in rrsets if rrset["type"] == "A"]
        self.assertEqual(len(USERS) * len(REQUESTS), len(hosts))

    def test_each_user_adds_records_to_a_zone_of_their_own(self):
        self.add_records(lambda user: f"user{user}.example.")

    def test_all_users_add_records_to_one_zone(self):
        self.add_records(lambda user: "shared.example.")


if __name__ == "__main__":
    PROGRAM = globals()[sys.argv[1].partition(".")[0]].PROGRAM
    if shutil.which(PROGRAM) is None:
        print(f"Skipped: {PROGRAM} is not on the PATH. See tests/applications/README.md.")
        sys.exit(77)
    unittest.main()
