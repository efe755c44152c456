"""Checks that every planted bug still applies, without the builds that scripts/planted needs."""

import re
import subprocess
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]


class PatchesTest(unittest.TestCase):
    def test_every_planted_patch_applies(self):
        patches = sorted((ROOT / "tests" / "planted").glob("*.patch"))
        self.assertTrue(patches)
        for patch in patches:
            with self.subTest(patch.name):
                command = ["git", "-C", ROOT, "apply", "--check", patch]
                done = subprocess.run(command, capture_output=True, text=True, check=False)
                self.assertEqual(0, done.returncode, done.stderr)

    def test_every_hunk_fits_one_place(self):
        """Git takes the nearest match, so a bug would move when lines are added above it."""
        for patch in sorted((ROOT / "tests" / "planted").glob("*.patch")):
            for part in re.split(r"(?m)^--- a/", patch.read_text())[1:]:
                text = "\n" + (ROOT / part.partition("\n")[0]).read_text()
                for hunk in re.split(r"(?m)^@@.*\n", part)[1:]:
                    old = [line[1:] for line in hunk.splitlines() if line[:1] in ("", " ", "-")]
                    with self.subTest(patch.name):
                        self.assertEqual(1, text.count("\n".join(["", *old, ""])), hunk)


if __name__ == "__main__":
    unittest.main()
