"""Removes the objects and precompiled headers that an upgrade of the system has made stale.

Run it in a build directory. Ninja compares modification times, but a package gives its files the
time at which it was made. So a new header can look older than the objects that were compiled with
the one before it. The time of the last change of status (ctime) cannot be set back, so this file
compares that. It does so for the compiler, and for all headers outside of the project.
"""

import os
import re
import subprocess
from functools import cache
from pathlib import Path


@cache
def changed_at(path: str) -> int:
    """Returns 0 for a missing file, which Ninja notices itself."""
    try:
        return os.stat(path).st_ctime_ns
    except OSError:
        return 0


def stale_objects() -> list[str]:
    settings = dict(re.findall(r"^(\w+):\w+=(.*)", Path("CMakeCache.txt").read_text(),
                               re.MULTILINE))
    project = settings["CMAKE_HOME_DIRECTORY"] + "/"
    compilers = [path for file in Path("CMakeFiles").glob("*/CMakeCXXCompiler.cmake")
                 for path in re.findall(r'set\(CMAKE_CXX_COMPILER "(.*)"\)', file.read_text())]
    # Each paragraph names an object, and then the files that its compiler has read.
    listing = subprocess.run(["ninja", "-t", "deps"], check=False, capture_output=True, text=True,
                             errors="surrogateescape").stdout
    stale = []
    for paragraph in listing.split("\n\n"):
        heading, *files = paragraph.split("\n    ")
        output = heading.partition(": #deps ")[0]
        foreign = [file for file in files if file.startswith("/") and not file.startswith(project)]
        if 0 < changed_at(output) < max(map(changed_at, foreign + compilers), default=0):
            stale.append(output)
    return stale


def remove_stale_objects() -> None:
    if not Path(".ninja_deps").exists() or not Path("CMakeCache.txt").exists():
        return
    stale = stale_objects()
    for output in stale:
        os.remove(output)
    if stale:
        print("The system's headers or its compiler have changed, so their users are built again.",
              flush=True)


if __name__ == "__main__":
    remove_stale_objects()
