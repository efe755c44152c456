"""Checks that every planted bug still applies, without the builds that scripts/planted needs."""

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


if __name__ == "__main__":
    unittest.main()
