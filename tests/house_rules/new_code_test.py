#!/usr/bin/env python3
"""A move, with the includes and guards that it changes, gives the checks nothing to do."""

import tempfile
import unittest
from pathlib import Path

from alone import suspects
from new_code import git, new_lines

SOURCES = ["floor/room/long.cc", "user.cc"]
BODY = "".join(f"int Function{number}() {{ return {number}; }}\n" for number in range(30))


class NewCodeTest(unittest.TestCase):
    def setUp(self):
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory())).resolve()
        git(self.root, "init")
        git(self.root, "config", "diff.renameLimit", "1")
        self.write_tree("floor", "short.h", "long.cc")
        self.commit()
        git(self.root, "tag", "release")
        git(self.root, "rm", "-r", "floor")
        self.write_tree("floor/room", "short.h", "long.cc")

    def write(self, path, text):
        (self.root / path).parent.mkdir(parents=True, exist_ok=True)
        (self.root / path).write_text(text)

    def write_tree(self, folder, header, source):
        """The header is too short for git to see its move."""
        guard = f"{folder}/{header}_".upper().replace("/", "_").replace(".", "_")
        include = f'#include "{folder}/{header}"\n'
        self.write(f"{folder}/{header}", f'#ifndef {guard}\n#define {guard}\n'
                   f'#include "{folder}/wire.pb.h"\nint Short();\n#endif  // {guard}\n')
        self.write(f"{folder}/wire.proto", "message Wire {}\n")
        self.write(f"{folder}/{source}", include + BODY)
        self.write("user.cc", include + "int User();\n")

    def commit(self):
        git(self.root, "add", ".")
        git(self.root, "-c", "user.name=a", "-c", "user.email=a@example.org", "commit", "-m", "a")

    def to_check(self):
        return (new_lines(self.root, "release", ["*.cc", "*.h"]),
                suspects(self.root, "release", SOURCES))

    def test_a_move_is_not_new_before_or_after_its_commit(self):
        self.assertEqual(({}, []), self.to_check())
        self.commit()
        self.assertEqual(({}, []), self.to_check())

    def test_code_that_changes_during_a_move_is_new_however_many_files_move(self):
        (self.root / SOURCES[0]).unlink()
        self.write("floor/room/renamed.cc", BODY + "int Added();\n")
        self.commit()
        self.assertEqual({"floor/room/renamed.cc": {31}}, self.to_check()[0])

    def test_a_source_with_new_code_is_compiled_alone(self):
        self.write("user.cc", '#include "floor/room/short.h"\nint User();\nint Added();\n')
        self.assertEqual(({"user.cc": {1, 3}}, ["user.cc"]), self.to_check())

    def test_a_source_that_has_lost_a_header_is_compiled_alone(self):
        self.write("user.cc", "int User();\n")
        self.commit()
        self.assertEqual(({}, ["user.cc"]), self.to_check())


if __name__ == "__main__":
    unittest.main()
