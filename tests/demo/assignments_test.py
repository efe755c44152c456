"""Checks on a copy of the kernels that scripts/assignment finds the functions that it removes."""

import pathlib
import shutil
import subprocess
import tempfile
import unittest

ROOT = pathlib.Path(__file__).parents[2]


class AssignmentsTest(unittest.TestCase):
    def test_start_removes_the_solution_and_never_overwrites_work(self):
        copy = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        for folder in ("scripts", "txn/kernel", "paxos/kernel"):
            shutil.copytree(ROOT / folder, copy / folder)

        def run(command, status=0):
            done = subprocess.run(command.split(), cwd=copy, capture_output=True, text=True)
            self.assertEqual(done.returncode, status, done.stderr)
            return done.stdout

        run("git init")
        run("git add .")
        run("git -c user.name=test -c user.email=test -c commit.gpgsign=false commit -m kernels")
        for name, solution in (
            ("wound-wait", "IsOlder"), ("lease-votes", "majority"), ("safe-time", "EarliestIn"),
        ):
            with self.subTest(name):
                run(f"scripts/assignment start {name}")
                self.assertRegex(run("git diff"), f"\n- .*{solution}")
                run(f"scripts/assignment start {name}", status=2)


if __name__ == "__main__":
    unittest.main(argv=["assignments_test"])
