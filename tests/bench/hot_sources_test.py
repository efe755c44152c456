"""The build optimises the sources in which a node spends its time, and reports a stale profile.

Usage: hot_sources_test.py BUILD
"""

import sys
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
BUILD = Path(sys.argv.pop(1))
sys.path[:0] = [str(ROOT / "bench" / "profile"), str(ROOT / "tests" / "house_rules")]
import hot_sources  # noqa: E402
from tidy import compile_flags  # noqa: E402


class HotSources(unittest.TestCase):
    def test_no_source_with_a_thousandth_of_the_time_is_unoptimised(self):
        if "CMAKE_BUILD_TYPE:STRING=Release" not in (BUILD / "CMakeCache.txt").read_text():
            self.skipTest("this build is not meant to be fast")
        levels = {
            path: [flag for flag in flags if flag.startswith("-O")][-1]
            for path, (_, flags) in compile_flags(ROOT, BUILD).items()
        }
        hot = {
            str(Path(source.path).with_suffix(".cc"))
            for source in hot_sources.read_list(ROOT) if source.percent >= 0.1
        } & set(levels)
        self.assertGreater(len(hot), 50)
        self.assertEqual([], sorted(path for path in hot if levels[path] == "-O0"))

    def test_a_profile_is_stale_when_a_tenth_of_its_time_is_in_changed_code(self):
        root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        (root / "cmake").mkdir()
        lines = ""
        for name, percent in {"a.cc": 88, "b.cc": 7, "c.cc": 5}.items():
            (root / name).write_text("int x = 1;\n")
            lines += f"{percent} {hot_sources.digest_of(root / name)} {name}\n"
        (root / hot_sources.LIST).write_text(hot_sources.HEADING + lines)
        (root / "a.cc").write_text("// A comment.\nint x =\n    1;\n")
        (root / "b.cc").write_text("int x = 2;\n")
        self.assertEqual("", hot_sources.warning(root))
        (root / "c.cc").unlink()
        self.assertIn("stale: 12 %", hot_sources.warning(root))

    def test_a_profile_is_stale_when_most_of_a_folder_has_changed(self):
        root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        (root / "cmake").mkdir()
        (root / "a.cc").write_text("int x = 1;\n")
        lines = f"98 {hot_sources.digest_of(root / 'a.cc')} a.cc\n2 0123456789ab paxos/gone.cc\n"
        (root / hot_sources.LIST).write_text(hot_sources.HEADING + lines)
        self.assertIn("most of the time of paxos", hot_sources.warning(root))


if __name__ == "__main__":
    unittest.main()
