#!/usr/bin/env python3
"""Checks the house rules over every file of the repository.

Prints each violation as `path:line: rule: sentence`, and fails if there are any.

usage: check.py [ROOT]
"""

import subprocess
import sys
from pathlib import Path
from typing import Dict, Iterator, List

import coroutines
import definitions
import floors
import includes
import order
import pages
import prose
import shape
import thresholds
import words
import world
from exemptions import EXEMPTIONS, without_exempt
from source import Source, Violation

RULES = [
    floors.check_rooms,
    floors.check_sql_parts,
    floors.check_kernel_includes,
    floors.check_level_readers,
    world.check_world,
    order.check_pointer_keys,
    order.check_printed_pointers,
    coroutines.check_parameters,
    coroutines.check_capturing_lambdas,
    coroutines.check_await_in_catch,
    coroutines.check_symmetric_transfer,
    coroutines.check_detached,
    coroutines.check_kernel,
    shape.check_length,
    shape.check_functions,
    shape.check_header,
]
# The files in this folder quote the forbidden words on purpose.
OWN_FOLDER = "tests/house_rules/"


def our_files(root: Path) -> List[str]:
    """Returns the existing files that git tracks or does not ignore."""
    listed = subprocess.run(
        ["git", "-C", str(root), "ls-files", "-z", "--cached", "--others", "--exclude-standard"],
        check=True,
        capture_output=True,
    ).stdout.decode()
    return sorted({path for path in listed.split("\0") if path and (root / path).is_file()})


def check_tree(root: Path) -> Iterator[Violation]:
    texts: Dict[str, str] = {}
    files = our_files(root)
    for path in files:
        try:
            texts[path] = (root / path).read_text(encoding="utf-8")
        except UnicodeDecodeError:
            continue  # Not text.
    sources = {
        path: Source(path, text) for path, text in texts.items() if path.endswith((".h", ".cc"))
    }
    floor_names = floors.floors_from_cmake(texts["cmake/Floors.cmake"])
    declared = {
        floor: floors.declared_floors(texts.get(f"{floor}/CMakeLists.txt", ""))
        for floor in floor_names
    }
    stated = words.protocol_rules(
        texts.get("docs/internals/protocol.md", "")
        + texts.get("docs/internals/protocol_sql.md", "")
    )
    tree = pages.Tree(files, texts)

    for source in sources.values():
        for rule in RULES:
            yield from rule(source)
        yield from order.check_hash_order(source, sources.get(source.path[:-3] + ".h"))
        yield from floors.check_floors(source, floor_names)
        yield from floors.check_libraries(source, floor_names)
        yield from floors.check_declared(source, floor_names, declared)
        yield from words.check_protocol_names(source, stated)
    yield from floors.check_circles(list(sources.values()))
    yield from definitions.check_one_definition(sources.values())
    yield from includes.check_headers(sources)
    yield from includes.check_features(sources)
    yield from thresholds.check_thresholds(sources)
    for path, text in texts.items():
        yield from prose.check_prose(path, text)
        if path.endswith(".md"):
            yield from pages.check_links(path, text, tree)
            yield from pages.check_paths(path, text, tree)
            yield from pages.check_releases(path, text)
        elif not path.startswith(OWN_FOLDER):
            yield from pages.check_named_pages(path, text, tree)
        if not path.startswith(OWN_FOLDER):
            yield from words.check_words(path, text)
            if path.endswith(".md"):
                yield from words.check_protocol_names_in_text(path, text, stated)


def main(arguments: List[str]) -> int:
    if len(arguments) > 1 or arguments[:1] in (["-h"], ["--help"]):
        print(__doc__.strip())
        return 0 if len(arguments) == 1 else 2
    root = Path(arguments[0]) if arguments else Path(__file__).resolve().parents[2]
    violations = sorted(without_exempt(check_tree(root), EXEMPTIONS))
    for violation in violations:
        print(violation)
    return 1 if violations else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
