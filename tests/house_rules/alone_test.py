#!/usr/bin/env python3
"""A missing include is found, although the files share precompiled headers."""

import tempfile
import unittest
import unittest.mock
from pathlib import Path

from alone import depth, failures, flags_of, headers, plan, read_includes
from new_code import git


class AloneTest(unittest.TestCase):
    def setUp(self):
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory())).resolve()
        git(self.root, "init")
        self.write("base.h", [], "struct Base {};")
        self.write("left.h", ["base.h"], "struct Left : Base {};")
        self.write("right.h", ["base.h"], "struct Right : Base {};")
        for side in ("left", "right"):
            for number in (1, 2):
                self.write(f"{side}{number}.cc", [f"{side}.h"], f"{side.title()} one;")

    def write(self, path, includes, code):
        lines = ["#pragma once"] * path.endswith(".h") + [f'#include "{one}"' for one in includes]
        (self.root / path).write_text("\n".join([*lines, code, ""]))

    def failures(self):
        """The first word of each error, which names the file."""
        files = {path.name: (f"-I{self.root}",) for path in sorted(self.root.glob("[a-z]*.*"))}
        steps = plan(files, read_includes(self.root, "--untracked"), [self.root], worth=0)
        self.assertEqual(2, max(map(depth, steps)))
        self.assertCountEqual(files, [step.path for step in steps if step.path])
        return [error.split()[0] for error in failures(files, self.root, self.root, worth=0)]

    def test_complete_files_pass(self):
        self.assertEqual([], self.failures())

    def test_a_file_that_has_passed_is_checked_again_only_if_what_it_reads_has_changed(self):
        self.write("left1.cc", ["left.h"], "Base one;")
        self.assertEqual([], self.failures())
        with unittest.mock.patch("alone.errors_of", return_value="ran"):
            self.assertEqual([], self.failures())
        self.write("base.h", [], "struct Base { protected: Base(); };")
        for _ in range(2):
            self.assertEqual(["left1.cc"], self.failures())

    def test_a_source_cannot_use_the_header_of_its_neighbours(self):
        self.write("left3.cc", ["left.h"], "Right one;")
        self.write("plain.cc", ["base.h"], "Left one;")
        self.assertEqual(["left3.cc", "plain.cc"], self.failures())

    def test_a_header_cannot_use_what_all_its_users_include(self):
        self.write("tail.h", [], "struct Tail : Base {};")
        for number in (1, 2):
            self.write(f"left{number}.cc", ["left.h", "tail.h"], "Tail one;")
        self.assertEqual(["tail.h"], self.failures())

    def test_a_broken_shared_header_is_reported(self):
        self.write("left.h", ["base.h"], "struct Left : Right {};")
        self.assertIn("left.h", self.failures())

    def test_headers_count_before_git_knows_of_them(self):
        git(self.root, "add", "base.h", "left.h")
        (self.root / "left.h").unlink()
        self.assertCountEqual(["base.h", "right.h"], headers(self.root))

    def test_a_header_of_the_product_gets_the_fewest_libraries(self):
        known = {"runtime/a.cc": ("-I.", "plain.pch"), "cli/a.cc": ("-I.", "-Ipq", "cli.pch"),
                 "tests/a.cc": ("-I.", "test.pch")}
        self.assertEqual(("-I.", "plain.pch", "-Ipq"), flags_of("cli/a.h", known))
        self.assertEqual(known["cli/a.cc"], flags_of("cli/a.cc", known))
        self.assertEqual(known["tests/a.cc"], flags_of("tests/a.h", known))


if __name__ == "__main__":
    unittest.main()
