"""Runs one command, and makes sure that none of its processes outlives it.

usage: keeper.py PARENT_PID NICENESS COMMAND [ARGUMENT ...]

The keeper adopts every process that the command leaves behind, even a daemon. On SIGTERM, or when
its parent dies, it interrupts the command, and after a few seconds kills what is left. Its exit
status is the command's, or 128 plus the number of the signal that ended the command.
"""

import ctypes
import os
import signal
import sys
import time

PR_SET_PDEATHSIG = 1
PR_SET_CHILD_SUBREAPER = 36
GRACE_SECONDS = 3
SIGNALS = {signal.SIGCHLD, signal.SIGTERM}


def reap() -> tuple[dict[int, int], bool]:
    """Returns the statuses of the children that have ended, and whether others are left."""
    ended: dict[int, int] = {}
    try:
        while (child := os.waitpid(-1, os.WNOHANG))[0] != 0:
            ended[child[0]] = os.waitstatus_to_exitcode(child[1])
    except ChildProcessError:
        return ended, False
    return ended, True


def kill_children() -> bool:
    """Returns whether it could kill any. Their own children then pass to the keeper."""
    killed = False
    for pid in filter(str.isdigit, os.listdir("/proc")):
        try:
            with open(f"/proc/{pid}/stat", "rb") as stat:
                parent = int(stat.read().rpartition(b")")[2].split()[1])
            if parent == os.getpid():
                os.kill(int(pid), signal.SIGKILL)
                killed = True
        except (OSError, IndexError):
            continue  # It has ended, or it belongs to another user.
    return killed


def wait_for(command: int) -> int:
    deadline = float("inf")
    while command not in (ended := reap()[0]):
        if time.monotonic() > deadline:
            return -signal.SIGKILL
        received = signal.sigtimedwait(SIGNALS, 1)
        if received and received.si_signo == signal.SIGTERM and deadline == float("inf"):
            deadline = time.monotonic() + GRACE_SECONDS
            os.killpg(command, signal.SIGINT)
    return ended[command]


def lower_priority(niceness: int) -> None:
    """Linux may share the cores among sessions first, so the keeper's session gives way too."""
    os.nice(niceness)
    for _ in range(50):
        try:
            with open("/proc/self/autogroup", "wb", buffering=0) as session:
                session.write(str(niceness).encode())
            return
        except BlockingIOError:  # Linux allows ten such changes a second.
            time.sleep(0.1)
        except OSError:
            return


def main(parent: int, niceness: int, words: list[str]) -> int:
    signal.pthread_sigmask(signal.SIG_BLOCK, SIGNALS)
    libc = ctypes.CDLL(None)
    libc.prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0)
    libc.prctl(PR_SET_PDEATHSIG, int(signal.SIGTERM), 0, 0, 0)
    if os.getppid() != parent:
        return 1
    if niceness:
        lower_priority(niceness)
    ordinary = (signal.SIGINT, signal.SIGQUIT, signal.SIGHUP, signal.SIGPIPE, signal.SIGXFSZ)
    try:
        command = os.posix_spawnp(words[0], words, os.environ, setpgroup=0, setsigmask=(),
                                  setsigdef=ordinary)
    except OSError as error:
        print(f"{words[0]}: {error.strerror}", file=sys.stderr)
        return 127
    status = wait_for(command)
    while reap()[1] and kill_children():
        signal.sigtimedwait({signal.SIGCHLD}, 0.1)
    return status if status >= 0 else 128 - status


if __name__ == "__main__":
    sys.exit(main(int(sys.argv[1]), int(sys.argv[2]), sys.argv[3:]))
