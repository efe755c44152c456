"""Runs the clients' own test suites on PostgreSQL and on Isochron. See scripts/client-suites.

Usage: suites.py ISOCHRON FOLDER SUITE...
"""

import re
import subprocess
import sys
from pathlib import Path
from typing import NamedTuple

from databases import Database, isochron, postgresql

# inspectdb is left out: one of its models needs an ICU collation, which would stop the whole run.
DJANGO_APPLICATIONS = """
    aggregation annotations basic bulk_create constraints custom_pk dates datetimes db_functions
    delete expressions expressions_case expressions_window fixtures get_or_create indexes
    introspection lookup many_to_many many_to_one model_fields one_to_one ordering queries schema
    select_related transactions update
""".split()
DJANGO_SETTINGS = """
DATABASES = {
    alias: {
        "ENGINE": "django.db.backends.postgresql",
        "NAME": "django_test",
        "TEST": {"NAME": "django_" + alias},
    }
    for alias in ("default", "other")
}
SECRET_KEY = "for tests"
PASSWORD_HASHERS = ["django.contrib.auth.hashers.MD5PasswordHasher"]
DEFAULT_AUTO_FIELD = "django.db.models.AutoField"
"""
PEEWEE_MODULES = """
    db_tests fields keys manytomany migrations model_save models postgres prefetch_tests queries
    reflection regressions results schema transactions
""".split()
# Enables every optional test. Those that PostgreSQL fails do not count.
ALL_REQUIREMENTS = """
from alembic.testing.requirements import SuiteRequirements as Alembic
from sqlalchemy.testing import exclusions
from sqlalchemy.testing.requirements import SuiteRequirements as SqlAlchemy
class Requirements(SqlAlchemy, Alembic):
    pass
for name in dir(Requirements):
    known = getattr(Requirements, name)
    if isinstance(known, property) and "closed" in known.fget.__code__.co_names:
        setattr(Requirements, name, property(lambda self: exclusions.open()))
"""
# A test that waits for a lock of its own second connection must fail and not hang.
ENVIRONMENT = {"PGOPTIONS": "-c lock_timeout=3s", "PEEWEE_TEST_BACKEND": "postgres"}


class Suite(NamedTuple):
    source: str  # Debian's source package, or "" if the installed package has the tests.
    arguments: list[str]  # For Python.
    files: dict[str, str] = {}
    setup: str = ""
    release: str = "bookworm"  # The Debian release of `source`.


def dialect_suite(package: str) -> Suite:
    """The tests that SQLAlchemy and Alembic publish for the authors of database dialects."""
    return Suite(
        source="",
        arguments=["-m", "pytest", "-v", "--tb=short", "-p", "no:warnings", "test_suite.py"],
        files={
            "conftest.py": "from sqlalchemy.testing.plugin.pytestplugin import *\n",
            "everything.py": ALL_REQUIREMENTS,
            "test_suite.py": f"from {package}.testing.suite import *\n",
            "setup.cfg": "[tool:pytest]\npython_classes=*Test\n"
            "[sqla_testing]\nrequirement_cls=everything:Requirements\nprofile_file=profiles.txt\n"
            f"[db]\ndefault=postgresql:///{package}_test\n",
        },
        setup="CREATE SCHEMA test_schema; CREATE SCHEMA test_schema_2",
    )


SUITES = {
    "alembic": dialect_suite("alembic"),
    "django": Suite(
        "python-django",
        ["tests/runtests.py", "-v2", "--noinput", "--parallel=1", "--settings=on_postgresql",
         *DJANGO_APPLICATIONS],
        {"tests/on_postgresql.py": DJANGO_SETTINGS},
    ),
    "peewee": Suite("peewee", ["-m", "unittest", "-v", *(f"tests.{m}" for m in PEEWEE_MODULES)]),
    "psycopg2": Suite("psycopg2", ["-m", "unittest", "-v", "tests.test_suite"], release="trixie"),
    "sqlalchemy": dialect_suite("sqlalchemy"),
}


def fetch(package: str, release: str, folder: Path) -> Path:
    """Unpacks a package's upstream source from the machine's Debian mirror, with private lists."""
    tree = folder / package
    if not tree.exists():
        apt = folder / "apt"
        (apt / "lists/partial").mkdir(parents=True, exist_ok=True)
        mirror = subprocess.check_output(
            ["apt-get", "indextargets", "--format", "$(REPO_URI)", "Label: Debian",
             "Codename: bookworm"], text=True,
        ).split()[0]
        (apt / "sources.list").write_text(f"deb-src {mirror} {release} main\n")
        options = [
            f"-oDir::Etc::SourceList={apt}/sources.list", "-oDir::Etc::SourceParts=-",
            f"-oDir::State::Lists={apt}/lists", f"-oDir::Cache={apt}",
        ]
        for command in (["update"], ["source", "--tar-only", package]):
            subprocess.run(["apt-get", "-qq", *options, *command], cwd=folder, check=True)
        archive = next(folder.glob(f"{package}_*.orig.tar.?z"))
        tree.mkdir()
        subprocess.run(["tar", "-xf", archive, "--strip-components=1"], cwd=tree, check=True)
    return tree


def passed_tests(output: str) -> set[str]:
    """Reads the verbose output of pytest or unittest."""
    passed = set(re.findall(r"(?m)^test_suite.py::(.+?)(?: <- \S+)? PASSED", output))
    for part in re.split(r"(?m)^(?=test\w* \()", output)[1:]:
        if re.search(r"(?m)(^|\.\.\. )ok$", part):
            passed.add(part[part.index("(") + 1 : part.index(")")])
    # SQLAlchemy puts the server's version into the names of its tests.
    return {re.sub(r"\+psycopg2[\d_]+", "", name) for name in passed}


def run_suite(name: str, folder: Path, server: Database, label: str) -> set[str]:
    suite = SUITES[name]
    tree = fetch(suite.source, suite.release, folder) if suite.source else folder / name
    tree.mkdir(exist_ok=True)
    for path, text in suite.files.items():
        (tree / path).write_text(text)
    database = server.create(f"{name}_test")
    database.psql(suite.setup)
    log = folder / f"{name}.{label}.log"
    with log.open("w") as output:
        subprocess.run(
            [sys.executable, *suite.arguments], cwd=tree, stdout=output, stderr=output, check=False,
            env={**database.environment(), **ENVIRONMENT}, timeout=3600,
        )
    return passed_tests(log.read_text(errors="replace"))


def main(executable: str, folder: Path, names: list[str]) -> None:
    folder.mkdir(parents=True, exist_ok=True)
    print("| suite | pass on PostgreSQL | of these, pass on Isochron |\n|---|---|---|")
    for name in names or SUITES:
        with postgresql() as server:
            expected = run_suite(name, folder, server, "postgresql")
        if not expected:
            sys.exit(f"No test of {name} passes on PostgreSQL; see the log in {folder}.")
        with isochron(executable, 1) as nodes:
            passed = run_suite(name, folder, nodes[0], "isochron") & expected
        (folder / f"{name}.failed").write_text("\n".join(sorted(expected - passed)))
        print(f"| {name} | {len(expected)} | {len(passed)} ({len(passed) / len(expected):.1%}) |")


if __name__ == "__main__":
    main(sys.argv[1], Path(sys.argv[2]).resolve(), sys.argv[3:])
