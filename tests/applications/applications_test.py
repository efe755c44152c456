"""Starts each application twice, on different nodes of a cluster.

Usage: applications_test.py ISOCHRON|postgresql [Python|Ruby|NodeJs[.TEST]]

With `postgresql` in place of the executable, it checks the applications themselves.
"""

import os
import shutil
import sys
import tempfile
import unittest

from databases import HERE, install_node_libraries, isochron, postgresql

SERVER = sys.argv.pop(1)
nodes = []


def setUpModule():
    if SERVER == "postgresql":
        nodes.append(unittest.enterModuleContext(postgresql()))
    else:
        nodes.extend(unittest.enterModuleContext(isochron(SERVER, 3)))


def start_twice(name, *command):
    nodes[0].create(name).run(*command, "first")
    nodes[-1]._replace(name=name).run(*command, "second")


class Python(unittest.TestCase):
    def start(self, name):
        start_twice(name, sys.executable, "-B", os.path.join(HERE, "python", f"{name}_app.py"))

    def test_django(self):
        self.start("django")

    def test_sqlalchemy(self):
        self.start("sqlalchemy")


class Ruby(unittest.TestCase):
    def test_rails(self):
        start_twice("rails", "/usr/bin/ruby", os.path.join(HERE, "ruby", "rails_app.rb"))


@unittest.skipUnless(shutil.which("npm"), "npm is not installed")
class NodeJs(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.folder = cls.enterClassContext(tempfile.TemporaryDirectory())
        install_node_libraries(cls.folder)

    def start(self, name):
        start_twice(name, "node", os.path.join(self.folder, f"{name}_app.js"))

    def test_drizzle(self):
        self.start("drizzle")

    def test_knex(self):
        self.start("knex")

    def test_kysely(self):
        self.start("kysely")

    def test_pg_boss(self):
        self.start("pg_boss")

    @unittest.skipIf(SERVER == "postgresql", "PostgreSQL comes without pgvector")
    def test_pgvector(self):
        self.start("pgvector")

    def test_sequelize(self):
        self.start("sequelize")

    def test_typeorm(self):
        self.start("typeorm")


if __name__ == "__main__":
    unittest.main()
