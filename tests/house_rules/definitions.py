"""No two files define a class with the same full name.

The linker would keep one copy of their inline functions for both, and say nothing.
"""

import re
from collections.abc import Iterable, Iterator

from source import Source, Violation

# The formatter indents nothing inside a namespace, and ends each with a comment.
PARTS = re.compile(r"""^namespace\ (?P<opened>[\w:]*)\ ?\{$
                     | ^\}\ \ //\ namespace
                     | ^(?:class|struct|union)\ (?:\[\[\w+\]\]\ )?(?P<name>[\w:]*\w)
                       (?:\ final)?\s+[:{]""", re.MULTILINE | re.VERBOSE)
# A namespace that only declares classes may be so short that its end has no comment.
DECLARATIONS = re.compile(r"(?m)^namespace [\w:]* ?\{(?=\n.*;\n\}$)")


def classes_of(source: Source) -> Iterator[tuple[str, int]]:
    """Yields the full name and the offset of each class that other files can see."""
    namespaces: list[str] = []
    for part in PARTS.finditer(source.text):
        if part["name"]:
            if "" not in namespaces:
                yield "::".join([*namespaces, part["name"]]), part.start()
        elif part["opened"] is None:
            namespaces = namespaces[:-1]
        elif not DECLARATIONS.match(source.text, part.start()):
            namespaces.append(part["opened"])


def check_one_definition(sources: Iterable[Source]) -> Iterator[Violation]:
    homes: dict[str, str] = {}
    for source in sources:
        for name, offset in classes_of(source):
            if homes.setdefault(name, source.path) != source.path:
                yield Violation(source.path, source.line_of(offset), "one-definition",
                                f"{homes[name]} defines {name} too; rename one of them")
