"""In an empty Debian 13, a clone of HEAD and scripts/demo give a shell on three nodes.

The builds read this system's compiler cache.

Usage: debian_13_test.py [FOLDER]. The test uses up a Debian 13 root in FOLDER, or makes one.
"""

import os
import pty
import re
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

SOURCE = Path(__file__).resolve().parents[2]
GIVEN = Path(sys.argv.pop(1)).resolve() if len(sys.argv) > 1 else None
USER = 4321
# $1 is the root and $2 the cache. Linux allows no user namespace in a plain chroot, so there the
# scripts need sudo. A booted system has its root on top of /.
ENTER = """
set -e
root=$1 cache=$2 kind=$3
shift 3
[ $kind = chroot ] || mount --bind "$root" "$root"
cd "$root"
mount --rbind /dev dev
mount --rbind /proc proc
mount --bind -o ro "$cache" cache
[ $kind = chroot ] || mount --move . /
exec chroot . env -i PATH=/usr/bin TERM=xterm PAGER=cat CCACHE_DIR=/cache CCACHE_READONLY=1 \
  CCACHE_NOSTATS=1 CCACHE_TEMPDIR=/tmp "$@"
"""
TYPED = ["CREATE TABLE IF NOT EXISTS visits (n int);", "INSERT INTO visits VALUES (1);",
         "SELECT 'visit ' || count(*) FROM visits;", "\\q"]


def run(*command):
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


def type_into(command, lines):
    """Runs a command on a terminal, and types a line at each prompt. Returns all that it shows."""
    child, terminal = pty.fork()
    if child == 0:
        os.execvp(command[0], command)
    shown, seen, lines = b"", 0, list(lines)
    while True:
        try:
            shown += (more := os.read(terminal, 65536))
        except OSError:  # The command has closed its terminal.
            break
        sys.stdout.buffer.write(more)
        sys.stdout.flush()
        if shown[seen:].endswith(b"[Y/n] "):
            os.write(terminal, b"y\n")
            seen = len(shown)
        elif lines and re.search(rb"\n[^\n]*isochron=> [^\n]*\Z", shown[seen:]):
            os.write(terminal, lines.pop(0).encode() + b"\n")
            seen = len(shown)
    os.close(terminal)
    assert os.waitpid(child, 0)[1] == 0 and not lines, "the command has failed"
    return shown.decode(errors="replace")


class Debian13(unittest.TestCase):
    def setUp(self):
        self.root = GIVEN or Path(self.enterContext(tempfile.TemporaryDirectory())) / "root"
        if not GIVEN:
            run("unshare", "--mount", "debootstrap", "--force-check-gpg", "--variant=minbase",
                "trixie", self.root)
        (self.root / "cache").mkdir()
        self.cache = run("ccache", "--get-config", "cache_dir").strip()
        run(*self.inside("chroot", 0, f"""apt-get update
            apt-get install -y --no-install-recommends git sudo
            /usr/sbin/useradd --uid {USER} --create-home --home-dir /srv/reader reader
            echo 'reader ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers.d/reader"""))
        shutil.copy("/etc/hosts", self.root / "etc")
        run("git", "-C", SOURCE, "bundle", "create", self.root / "srv/bundle", "HEAD")
        run(*self.inside("chroot", USER, "git clone /srv/bundle ~/isochron"))

    def inside(self, kind, user, commands):
        become = ["setpriv", f"--reuid={user}", f"--regid={user}", "--init-groups"]
        return ["unshare", "--mount", "sh", "-c", ENTER, "sh", str(self.root), self.cache, kind,
                f"HOME={'/srv/reader' if user else '/tmp'}", *become, "sh", "-ec", commands]

    def visit(self, number, kind, user):
        demo = self.inside(kind, user, "cd /srv/reader/isochron; scripts/demo")
        shown = type_into(demo, TYPED)
        self.assertEqual(3, len(set(re.findall(r"SQL (127\S+)", shown))))
        self.assertIn("scripts/run opens a shell", shown)
        self.assertIn(f"visit {number}", shown)
        self.assertEqual(number == 1, "Making a root" in shown)
        self.assertNotIn(str(self.root), Path("/proc/self/mountinfo").read_text())

    def test_the_demo(self):
        self.visit(1, "chroot", USER)
        checkout = self.root / "srv/reader/isochron"
        self.assertEqual("", run("find", checkout, "-not", "-uid", str(USER)))
        (self.root / "etc/sudoers.d/reader").unlink()
        self.visit(2, "booted", USER)
        shown = run(*self.inside("booted", USER, """cd ~/isochron; git status --short
            scripts/run isochron sim --scenario bank --seeds 1 >/dev/null"""))
        self.assertEqual("", shown)
        self.visit(3, "chroot", 0)


if __name__ == "__main__":
    if os.geteuid() != 0 or not shutil.which("debootstrap"):
        print("Skipped: this test needs root and debootstrap.")
        sys.exit(77)
    unittest.main()
