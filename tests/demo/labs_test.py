"""Makes the handouts of the labs, looks for their solutions in them, and runs their judges."""

import json
import pathlib
import re
import subprocess
import sys
import tempfile
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "labs"))
sys.argv.pop(1)  # The labs need no program.

import handout

NO_LIBRARY = {"boost", "nmmintrin"}  # The labs use only their headers.


def solutions_of(lab):
    texts = {name: (ROOT / name).read_text() for name in lab["files"]}
    heads = [head for part in lab["part"] for head in part["gaps"] + part.get("helpers", [])]
    return [handout.find_function(texts, head)[1].group(1) for head in heads]


class GapsTest(unittest.TestCase):
    def test_each_lab_finds_its_functions_and_tests(self):
        for name, lab in handout.LABS.items():
            with self.subTest(name):
                self.assertEqual(sum(part["points"] for part in lab["part"]), 100)
                self.assertTrue(handout.test_names(lab))
                self.assertIn("runtime/base/check.cc", handout.units_of(lab)["runtime"])
                empty, solved = ("".join(handout.with_gaps(lab, n).values()) for n in (0, 5))
                for solution in solutions_of(lab):
                    self.assertNotIn(solution, empty)
                    self.assertIn(solution, solved)

    def test_each_lab_has_the_sources_and_libraries_of_its_headers(self):
        for name, lab in handout.LABS.items():
            with self.subTest(name):
                sources = sum(handout.units_of(lab).values(), lab["files"])
                files = handout.with_includes(sources)
                needed = {file[:-1] + "cc" for file in files if file.endswith(".h")}
                self.assertEqual([], [file for file in needed - set(sources)
                                      if (ROOT / file).exists()])
                text = "".join((ROOT / file).read_text() for file in files)
                included = set(re.findall(r'^#include [<"](\w+)(?:/|\.h)', text, re.MULTILINE))
                others = {word for word in included - NO_LIBRARY if not (ROOT / word).is_dir()}
                linked = " ".join(lab["packages"] + lab["libraries"])
                self.assertEqual([], [word for word in others if word not in linked])

    def test_no_two_labs_share_a_file(self):
        files = [name for lab in handout.LABS.values() for name in lab["files"]]
        self.assertEqual(len(files), len(set(files)))

    def test_mistakes_are_refused(self):
        for words in (["raft", "new"], ["paxos", ROOT], ["paxos", "new", "--solved", "6"]):
            done = subprocess.run([ROOT / "scripts/lab", *words], capture_output=True, text=True)
            self.assertEqual((done.returncode, done.stderr.count("\n")), (2, 1), done.stderr)


class JudgeTest(unittest.TestCase):
    def check(self, name):
        out = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory())) / name
        subprocess.run([ROOT / "scripts/lab", name, out], check=True)
        lab = handout.LABS[name]

        def judge(*flags):
            done = subprocess.run([out / "judge", "--json", *flags], stdout=subprocess.PIPE)
            return json.loads(done.stdout)

        self.assertEqual([*out.rglob(".git*"), *out.rglob("*.patch")], [])
        everything = b"".join(path.read_bytes() for path in out.rglob("*") if path.is_file())
        for solution in sum(map(solutions_of, handout.LABS.values()), []):
            self.assertFalse(solution.encode() in everything, solution)
        self.assertEqual(judge()["score"], 0)
        result = judge(ROOT)
        self.assertEqual(result["score"], 100, result)
        if lab.get("first_part") == 0:
            self.assertTrue(judge("--part", "0")["parts"][0]["failures"])
            (out / lab["files"][0]).write_text((ROOT / lab["files"][0]).read_text())
            self.assertEqual(judge("--part", "0")["parts"][0]["failures"], {})
        for solved in range(1, 5):
            for file, text in handout.with_gaps(lab, solved).items():
                (out / file).write_text(text)
            self.assertEqual(judge("--part", str(solved))["parts"][0]["failures"], {})

    def test_paxos(self):
        self.check("paxos")

    def test_two_phase_commit(self):
        self.check("two-phase-commit")

    def test_safe_time(self):
        self.check("safe-time")


if __name__ == "__main__":
    unittest.main()
