"""Runs a copy of the scripts in a namespace whose /etc/os-release names another system.

Mocks stand for the programs that would download something. The root borrows this system's /usr.
"""

import os
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

SOURCE = Path(__file__).resolve().parents[2]
ISOLATED = ["unshare", "--map-root-user", "--mount", "--net"]
AS_USER = ["unshare", "--map-user=4321", "--map-group=4321"]
DEBIAN_12 = 'ID=debian\nVERSION_ID="12"\n'
UBUNTU = 'ID=ubuntu\nVERSION_ID="24.04"\n'
PRETEND = """
set -e
[ ! -d build/debian12/usr ] || mount --bind -o ro /usr build/debian12/usr
mount --bind ../os-release /etc/os-release
mount --bind ../keyrings /usr/share/keyrings
exec "$@"
"""


class Decisions(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory())).resolve()
        self.checkout = self.folder / "a checkout"
        self.root = self.checkout / "build/debian12"
        shutil.copytree(SOURCE / "scripts", self.checkout / "scripts")
        for name in ("mocks", "keyrings"):
            (self.folder / name).mkdir()
        (self.folder / "keyrings/debian-archive-keyring.gpg").touch()
        self.mock("debootstrap", 'echo "debootstrap $*"; exit 1')
        for name in ("apt-get", "micromamba"):
            self.mock(name, "exit 1")

    def mock(self, name, body):
        path = self.folder / "mocks" / name
        path.write_text(f"#!/bin/sh\n{body}\n")
        path.chmod(0o755)

    def run_on(self, system, *command, **variables):
        (self.folder / "os-release").write_text(system)
        environment = {"PATH": f"{self.folder}/mocks:/usr/sbin:/usr/bin", **variables}
        return subprocess.run([*ISOLATED, "sh", "-c", PRETEND, "sh", *command], cwd=self.checkout,
                              env=environment, stdin=subprocess.DEVNULL, capture_output=True,
                              text=True, timeout=120, check=False)

    def bootstrapped(self, system, *command, **variables):
        """Returns debootstrap's arguments. Its failure must end the script, with a sentence."""
        done = self.run_on(system, *command, **variables)
        self.assertEqual(1, done.returncode, done.stderr)
        *_, called, sentence = done.stderr.splitlines()
        self.assertRegex(sentence, "^setup: the packages could not be installed in ")
        self.assertIn(" --force-check-gpg ", called)
        return called.split()

    def make_a_root(self):
        for name in ("usr", "etc", "var/tmp"):
            (self.root / name).mkdir(parents=True)
        for link in [Path("/bin"), *Path("/").glob("lib*")]:
            (self.root / link.name).symlink_to(f"usr/{link.name}")
        (self.root / "etc/os-release").write_text(DEBIAN_12)
        (self.root / "etc/passwd").touch()
        listed = self.run_on(UBUNTU, "scripts/setup", "--list").stdout
        (self.root / "installed").write_text(
            listed + "ca-certificates\nless\nncurses-term\nnetbase\nprocps\n")

    def test_debian_12_needs_no_root(self):
        done = self.run_on(DEBIAN_12, "scripts/run", "sh", "-c", "echo $PATH")
        self.assertTrue(done.stdout.startswith(f"{self.checkout}/build/release/cli:"), done)
        done = self.run_on(DEBIAN_12, "scripts/setup", "--demo")
        self.assertEqual((0, "", ""), (done.returncode, done.stdout, done.stderr))
        self.assertFalse((self.checkout / "build").exists())

    def test_other_systems_get_one(self):
        for system, script in ((UBUNTU, "demo"), ('ID=debian\nVERSION_ID="13"\n', "test"),
                               ("ID=arch\n", "build"), ("", "format"), (UBUNTU, "package")):
            with self.subTest(script):
                self.assertIn("bookworm", self.bootstrapped(system, f"scripts/{script}"))
                self.assertTrue(self.root.is_dir())

    def test_an_arm64_machine_builds_for_itself(self):
        self.mock("uname", '[ "$1" = -m ] && echo aarch64 || echo Linux')
        called = self.bootstrapped(UBUNTU, "scripts/demo")
        self.assertIn("--arch=arm64", called)
        self.assertTrue(self.root.is_dir())

    def test_a_cross_build_has_its_own_root_on_debian_12_too(self):
        self.mock("uname", '[ "$1" = -m ] && echo x86_64 || echo Linux')
        called = self.bootstrapped(DEBIAN_12, "scripts/package", "--arch", "arm64")
        self.assertIn("--arch=amd64", called)
        self.assertTrue((self.checkout / "build/debian12-arm64").is_dir())
        self.assertFalse(self.root.exists())
        for processor, status in (("amd64", 0), ("mips", 2)):
            done = self.run_on(DEBIAN_12, "scripts/run", "--arch", processor, "true")
            self.assertEqual(status, done.returncode, done.stderr)

    def test_the_mirror(self):
        self.assertEqual("bookworm", self.bootstrapped(UBUNTU, "scripts/setup")[-2])
        self.mock("apt-get", '[ "$4" = "Label: Debian" ] && echo http://localhost/of-apt/')
        self.assertEqual("http://localhost/of-apt", self.bootstrapped(UBUNTU, "scripts/setup")[-1])
        called = self.bootstrapped(UBUNTU, "scripts/setup", ISOCHRON_MIRROR="http://localhost/own")
        self.assertEqual("http://localhost/own", called[-1])
        self.assertEqual(2, self.run_on(UBUNTU, "scripts/setup", ISOCHRON_MIRROR="own").returncode)

    def test_an_unfinished_root_is_made_again(self):
        self.root.mkdir(parents=True)
        (self.root / "half").touch()
        self.bootstrapped(UBUNTU, "scripts/setup")
        self.assertFalse((self.root / "half").exists())

    def test_macos_is_sent_to_the_container(self):
        self.mock("uname", "echo Darwin")
        done = self.run_on("", "scripts/demo")
        self.assertEqual(1, done.returncode)
        self.assertRegex(done.stderr, r"\Ademo: Isochron needs Linux; .* container\.\n\Z")

    def test_a_command_runs_in_the_root_as_its_caller(self):
        self.make_a_root()
        report = """. /etc/os-release; echo "$ID|$(id -u)|$PWD|$1|$KEPT|${CXXFLAGS-unset}"
            cut -d' ' -f5 /proc/self/mountinfo | grep 'checkout/build/' | grep -v /debian12/usr$
            unshare --map-root-user touch made; exit 7"""
        for user, become in ((0, []), (4321, AS_USER)):
            with self.subTest(user):
                done = self.run_on(UBUNTU, *become, "scripts/run", "sh", "-c", report, "sh",
                                   "it's --help", KEPT='a "b"', CXXFLAGS="-O9")
                self.assertEqual(f"debian|{user}|{self.checkout}|it's --help|a \"b\"|unset\n",
                                 done.stdout, done.stderr)
                self.assertEqual(7, done.returncode)
                self.assertEqual(os.getuid(), (self.checkout / "made").stat().st_uid)
                (self.checkout / "made").unlink()
                self.assertEqual([], list((self.root / "var/tmp").iterdir()))

    def test_what_cannot_work_in_the_root_gets_a_sentence(self):
        self.make_a_root()
        for command, sentence in (
                (["scripts/run", "isochron"], "isochron is not built yet"),
                (["scripts/run", "scripts/setup", "--demo"], "outside of scripts/run"),
                (["env", "-C", "/var", f"{self.checkout}/scripts/run", "true"], "hide /var")):
            with self.subTest(sentence):
                done = self.run_on(UBUNTU, *command)
                self.assertEqual((1, 1), (done.returncode, done.stderr.count("\n")), done.stderr)
                self.assertIn(sentence, done.stderr)


if __name__ == "__main__":
    if subprocess.run([*ISOLATED, "true"], check=False).returncode != 0:
        print("Skipped: this system does not allow namespaces.")
        sys.exit(77)
    unittest.main()
