"""Compares the `console` blocks of the manual with real output.

A block has commands after `$ ` or `isochron=> `, and an excerpt of their output. In the excerpt,
`...` stands for any text, a decimal fraction for any number, and a time for any time. The bars of
charts are not compared.
"""

import re

PROMPT = re.compile(r"^(?:\$|isochron[=-]\*?>) (.*)$", re.MULTILINE)


def polls(block: str) -> bool:
    """One SELECT on a system view is repeated until it matches, as the cluster needs a moment."""
    return bool(re.match(r"isochron=> SELECT [^;]*FROM isochron\.[^;]*;[^;]*$", block))


def matches(excerpt: str, output: str) -> bool:
    for varying, mark in ((r"[█░]", ""), (r"(?:\d{4}-\d\d-\d\d )?\d\d:\d\d:\d\d\.\d+", "TIME")):
        excerpt, output = (re.sub(varying, mark, text) for text in (excerpt, output))
    lines = (re.escape("".join(line.split())) for line in excerpt.strip().splitlines())
    pattern = ".*".join(lines).replace(re.escape("..."), ".*")
    return bool(re.search(re.sub(r"\d+\\\.\d+", "[0-9.]+", pattern), "".join(output.split())))
