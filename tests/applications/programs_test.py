"""Programs from Debian install their schemas and do their work, without a setting for Isochron.

Usage: programs_test.py ISOCHRON|postgresql Sqitch|MediaWiki|Exporter
Exits with 77 if a program that the application needs is not on the PATH. See README.md.
"""

import contextlib
import http.client
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

from databases import isochron, postgresql
from node_process import free_port, until

SERVER = sys.argv.pop(1)


class Program(unittest.TestCase):
    NEEDS = ""

    def setUp(self):
        if SERVER == "postgresql":
            server = self.enterContext(postgresql())
        else:
            server = self.enterContext(isochron(SERVER, 1))[0]
        self.database = server.create("app")
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.enterContext(contextlib.chdir(self.folder))

    def unpack(self, *packages):
        """Returns a folder with the files of Debian packages, whose services stay uninstalled."""
        subprocess.run(["apt-get", "download", "-qq", *packages], check=True)
        for package in self.folder.glob("*.deb"):
            subprocess.run(["dpkg", "-x", package, "root"], check=True)
        return self.folder / "root"

    def value(self, query):
        return self.database.psql("\\t\n" + query).strip()


class Sqitch(Program):
    NEEDS = "sqitch"

    def sqitch(self, *arguments):
        return self.database.run("env", "SQITCH_FULLNAME=Ada", "SQITCH_EMAIL=ada@example.org",
                                 f"HOME={self.folder}", "sqitch", *arguments)

    def add(self, change, **scripts):
        self.sqitch("add", change, "-n", f"Add {change}.")
        for kind, text in scripts.items():
            Path(kind, f"{change}.sql").write_text(f"BEGIN; {text}; COMMIT;", encoding="utf-8")

    def test_deploys_verifies_and_reverts(self):
        self.sqitch("init", "shop", "--engine", "pg", "--target", "db:pg:app")
        self.add("items", deploy="CREATE TABLE items (id serial PRIMARY KEY, name text)",
                 verify="SELECT id, name FROM items WHERE false", revert="DROP TABLE items")
        self.add("count", revert="DROP FUNCTION item_count()",
                 deploy="CREATE FUNCTION item_count() RETURNS bigint LANGUAGE sql "
                        "AS 'SELECT count(*) FROM items'",
                 verify="SELECT 1 / has_function_privilege('item_count()', 'execute')::int")
        self.sqitch("tag", "v1", "-n", "The first release.")
        self.sqitch("deploy", "--verify")
        self.assertEqual("0", self.value("SELECT item_count()"))
        self.assertIn("Nothing to deploy", self.sqitch("status"))
        self.assertIn("Verify successful", self.sqitch("verify"))
        self.sqitch("revert", "-y")
        self.assertEqual("", self.value("SELECT to_regclass('items')"))
        self.assertEqual(["revert", "revert", "deploy", "deploy"],
                         self.sqitch("log", "--no-headers", "--format=format:%e").split())


class MediaWiki(Program):
    NEEDS = "php"

    def test_installs_edits_and_searches(self):
        wiki = self.unpack("mediawiki", "mediawiki-classes") / "usr/share/mediawiki"
        (wiki / "LocalSettings.php").unlink()  # It is a link into /etc.

        def run(script, *arguments, text=""):
            return self.database.run("php", str(wiki / "maintenance" / script), *arguments,
                                     text=text)

        run("install.php", "--dbtype=postgres", "--dbserver=127.0.0.1", "--dbname=app",
            f"--dbport={self.database.port}", "--dbuser=postgres", "--dbpass=unused",
            "--pass=only-for-this-test", "--skins=Vector", "Wiki", "Ada")
        run("edit.php", "Clocks", text="Atomic clocks are drifting.")
        run("edit.php", "Clocks", text="Atomic clocks are drifting slowly. See [[Paxos]].")
        self.assertIn("drifting slowly", run("getText.php", "Clocks"))
        run("runJobs.php")
        run("update.php", "--quick")
        self.assertEqual("1", self.value(
            "SELECT count(*) FROM mediawiki.page WHERE titlevector @@ to_tsquery('clock')"))


class Exporter(Program):
    NEEDS = "apt-get"

    def test_reports_no_error(self):
        program = self.unpack("prometheus-postgres-exporter") / "usr/bin"
        port = free_port()
        source = f"postgresql://postgres@127.0.0.1:{self.database.port}/app?sslmode=disable"
        exporter = subprocess.Popen(
            [program / "prometheus-postgres-exporter", f"--web.listen-address=127.0.0.1:{port}"],
            env={"DATA_SOURCE_NAME": source})
        self.addCleanup(exporter.wait)
        self.addCleanup(exporter.kill)

        def metrics():
            server = http.client.HTTPConnection("127.0.0.1", port, 60)
            with contextlib.closing(server), contextlib.suppress(ConnectionError):
                server.request("GET", "/metrics")
                return server.getresponse().read().decode()
            return ""

        until("the exporter", metrics)
        lines = metrics().splitlines()
        self.assertIn("pg_up 1", lines)
        self.assertIn("pg_exporter_last_scrape_error 0", lines)
        self.assertTrue(any(line.startswith("pg_stat_database_numbackends") for line in lines))


if __name__ == "__main__":
    NEEDS = globals()[sys.argv[1].partition(".")[0]].NEEDS
    if shutil.which(NEEDS) is None:
        print(f"Skipped: {NEEDS} is not on the PATH. See tests/applications/README.md.")
        sys.exit(77)
    unittest.main()
