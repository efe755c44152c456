#!/usr/bin/env python3
"""clang-tidy's findings are reported in new code, at their own file and line, and nowhere else."""

import json
import sys
import tempfile
import unittest
import unittest.mock
from pathlib import Path

from new_code import git, new_lines
from tidy import DEEP, SHALLOW, find, with_code

PLUGIN = f"--load={sys.argv.pop(1)}"
OLD = "#include <stddef.h>\nint* Old() { return 0; }\n"


class TidyTest(unittest.TestCase):
    def setUp(self):
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory())).resolve()
        self.build = self.root / "build"
        self.write(".gitignore", "/build/\n")
        self.write("floor/old.cc", OLD)
        self.write("build/floor_0.cc", '#include "floor/old.cc"\n#include "floor/young.cc"\n')
        unit = self.build / "floor_0.cc"
        command = f"clang++ -std=c++20 -I{self.root} -o floor_0.o -c {unit}"
        self.write("build/compile_commands.json",
                   json.dumps([{"command": command, "file": str(unit)}]))
        git(self.root, "init")
        git(self.root, "add", ".")
        git(self.root, "-c", "user.name=a", "-c", "user.email=a@example.org", "commit", "-m", "a")

    def write(self, path, text):
        (self.root / path).parent.mkdir(exist_ok=True)
        (self.root / path).write_text(text)

    def findings(self, depth=SHALLOW):
        """The place and the check of each finding."""
        wanted = new_lines(self.root, "HEAD", ["*.cc", "*.h"])
        heads = [found.split("\n")[0]
                 for found in find(self.root, self.build, wanted, (PLUGIN, *depth))]
        return [(":".join(head.split(":")[:2]), head.rsplit("[")[-1].split(",")[0].rstrip("]"))
                for head in heads]

    def test_an_old_file_is_checked_only_in_its_new_lines(self):
        self.write("floor/old.cc", OLD + "int* New() { return 0; }\n")
        self.assertEqual([("floor/old.cc:3", "modernize-use-nullptr")], self.findings())

    def test_a_moved_file_is_not_new(self):
        git(self.root, "mv", "floor/old.cc", "floor/young.cc")
        self.assertEqual([], self.findings())

    def test_new_sources_and_headers_are_checked_whole(self):
        self.write("floor/old.cc", OLD + "// A comment.\n")
        self.write("floor/young.cc", "#include <stddef.h>\nnamespace a { struct B; }\nusing a::B;\n"
                   "int Read() {\n  int* none = nullptr;\n  return *none;\n}\n")
        self.write("floor/lone.h", "// A header.\ntypedef int Number;\n")
        self.write("other/unbuilt.cc", "int* Old() { return 0; }\n")
        self.assertEqual([("floor/lone.h:2", "modernize-use-using"),
                          ("floor/young.cc:3", "misc-unused-using-decls"),
                          ("floor/young.cc:6", "clang-analyzer-core.NullDereference"),
                          ("other/unbuilt.cc:1", "modernize-use-nullptr")], self.findings())

    def test_a_file_with_only_new_comments_is_left_out(self):
        self.write("floor/old.cc", OLD + "\n  // A comment.\n")
        self.write("floor/young.cc", "// A comment.\nint young;  // Another.\n")
        wanted = with_code(self.root, new_lines(self.root, "HEAD", ["*.cc"]))
        self.assertEqual(["floor/young.cc"], list(wanted))

    def test_the_deep_run_follows_a_new_function_into_a_large_old_one(self):
        branches = "".join(f"  if (n == {number}) return 1;\n" for number in range(9))
        old = f"namespace a {{ struct B; }}\nint Size(int n, B*) {{\n{branches}  return 0;\n}}\n"
        self.write("floor/old.cc", old)
        git(self.root, "-c", "user.name=a", "-c", "user.email=a@example.org", "commit", "-am", "b")
        self.write("floor/old.cc", old.replace("\n", "\nusing a::B;\n", 1)
                   + "int Share() { return 1 / Size(9, nullptr); }\n")
        self.assertEqual([], self.findings())
        self.assertEqual([("floor/old.cc:15", "clang-analyzer-core.DivideZero")],
                         self.findings(DEEP))

    def test_only_the_quick_run_starts_at_old_functions(self):
        old = "int Share(int n) {\n  return 1;\n}\nint Old() { return Share(0); }\n"
        self.write("floor/old.cc", old)
        git(self.root, "-c", "user.name=a", "-c", "user.email=a@example.org", "commit", "-am", "b")
        self.write("floor/old.cc", old.replace("return 1;", "return 1 / n;"))
        self.assertEqual([("floor/old.cc:2", "clang-analyzer-core.DivideZero")], self.findings())
        self.assertEqual([], self.findings(DEEP))

    def test_a_batch_that_has_passed_runs_again_only_if_what_it_reads_has_changed(self):
        self.write("floor/young.cc", '#include "one.inc"\nint Half() { return 1 / Two(); }\n')
        self.write("one.inc", '#include "two.inc"\n')
        self.write("two.inc", "inline int Two() { return 2; }\n")
        self.assertEqual([], self.findings())
        with unittest.mock.patch("tidy.check", return_value=["ran"]):
            self.assertEqual([], self.findings())
            self.assertEqual([("ran", "ran")], self.findings(DEEP))
        self.write("two.inc", "inline int Two() { return 0; }\n")
        for _ in range(2):
            self.assertEqual([("floor/young.cc:2", "clang-analyzer-core.DivideZero")],
                             self.findings())

    def test_an_error_in_an_old_line_is_reported(self):
        self.write("floor/old.cc", "int Old;\n" + OLD)
        self.assertIn(("floor/old.cc:3", "clang-diagnostic-error"), self.findings())


if __name__ == "__main__":
    unittest.main()
