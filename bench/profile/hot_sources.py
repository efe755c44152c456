"""Keeps the list of the sources in which a node spends its time while the profile is recorded.

Usage: hot_sources.py record EXECUTABLE SAMPLES...   write the list from the files of `perf record`
       hot_sources.py check                          warn if the profile is stale

The compiler uses no profile for a function that has changed since the recording, and does not say
so. The list has a digest of each source, which shows how much of the profile may be lost.
"""

import hashlib
import re
import subprocess
import sys
from collections import Counter, defaultdict
from pathlib import Path
from typing import NamedTuple

ROOT = Path(__file__).resolve().parents[2]
LIST = Path("cmake/hot_sources.txt")
HEADING = "# Written by scripts/profile: percent of a node's time, digest of the code, source.\n"
CLIENTS = ("bench/", "cli/", "workload/")  # They are in the same executable as the node.
PERCENT_MIN = 0.02
STALE_PERCENT = 10
# Scans take most of the recorded time, so the folders of small transactions count by themselves.
FOLDER_PERCENT_MIN = 1


class Source(NamedTuple):
    percent: float
    digest: str
    path: str


def output_of(*command: str, given: str = "") -> str:
    done = subprocess.run(command, input=given, stdout=subprocess.PIPE, text=True, check=True)
    return done.stdout


def digest_of(path: Path) -> str:
    """Comments and layout do not count. A source that is gone has an empty digest."""
    if not path.is_file():
        return ""
    code = re.sub(r"//.*|\s+", "", path.read_text("utf-8"))
    return hashlib.sha256(code.encode()).hexdigest()[:12]


def samples_by_symbol(files: list[str]) -> Counter[str]:
    samples: Counter[str] = Counter()
    for file in files:
        report = output_of(
            "perf", "report", "--input", file, "--stdio", "--no-demangle", "--fields", "sample,sym"
        )
        for count, symbol in re.findall(r"^ +(\d+) +\[\.\] (\S+)", report, re.MULTILINE):
            samples[symbol] += int(count)
    return samples


def symbol_addresses(executable: str) -> dict[str, int]:
    symbols = re.findall(r"^(\w+) [TtW] (\S+)$", output_of("llvm-nm-19", executable), re.MULTILINE)
    return {symbol: int(address, 16) for address, symbol in symbols}


def sources_at(executable: str, addresses: list[int]) -> list[list[str]]:
    """An address in inlined code has several sources, and the innermost is first."""
    places = output_of(
        "llvm-symbolizer-19", "--functions=none", f"--obj={executable}",
        given="".join(f"{address:#x}\n" for address in addresses),
    )
    return [
        [line.partition(":")[0].removeprefix("./") for line in frames.splitlines()]
        for frames in places.split("\n\n")[:len(addresses)]
    ]


def samples_by_source(executable: str, files: list[str]) -> Counter[str]:
    """Inlined code counts for the function that contains it. Libraries do not count."""
    samples = samples_by_symbol(files)
    starts = {name: at for name, at in symbol_addresses(executable).items() if name in samples}
    sources: Counter[str] = Counter()
    for symbol, (*_, path) in zip(starts, sources_at(executable, list(starts.values()))):
        if not path.startswith(("/", ".", "build/", *CLIENTS)) and (ROOT / path).is_file():
            sources[path] += samples[symbol]
    return sources


def record(executable: str, files: list[str]) -> None:
    counts = samples_by_source(executable, files)
    percents = {path: 100 * count / counts.total() for path, count in counts.most_common()}
    lines = (
        f"{percent:5.2f} {digest_of(ROOT / path)} {path}\n"
        for path, percent in percents.items() if percent >= PERCENT_MIN
    )
    (ROOT / LIST).write_text(HEADING + "".join(lines), "utf-8")


def read_list(root: Path) -> list[Source]:
    lines = (root / LIST).read_text("utf-8").removeprefix(HEADING).splitlines()
    return [Source(float(percent), digest, path) for percent, digest, path in map(str.split, lines)]


def percent_by_folder(sources: list[Source]) -> dict[str, float]:
    percents: dict[str, float] = defaultdict(float)
    for one in sources:
        percents[str(Path(one.path).parent)] += one.percent
    return percents


def warning(root: Path) -> str:
    """Returns "" if the profile is fresh enough."""
    sources = read_list(root)
    edited = [one for one in sources if digest_of(root / one.path) != one.digest]
    changed = percent_by_folder(edited)
    folders = [
        folder for folder, percent in percent_by_folder(sources).items()
        if percent >= FOLDER_PERCENT_MIN and changed.get(folder, 0) > percent / 2
    ]
    if (stale := sum(changed.values())) >= STALE_PERCENT:
        what = f"{stale:.0f} % of a node's time"
    elif folders:
        what = f"most of the time of {', '.join(folders)}"
    else:
        return ""
    return (
        f"warning: the profile is stale: {what} is in sources that have changed."
        " Run scripts/profile.\n"
    )


def main() -> None:
    match sys.argv[1:]:
        case ["record", executable, *files] if files:
            record(executable, files)
        case ["check"]:
            sys.stderr.write(warning(ROOT))
        case _:
            sys.exit(__doc__)


if __name__ == "__main__":
    main()
