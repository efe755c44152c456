"""Runs the `console` blocks of the given pages of docs/, in order, on one demo cluster.

excerpts.py says how their output is compared.
"""

import pathlib
import re
import shlex
import subprocess
import sys
import time

from demo_process import Demo
from excerpts import PROMPT, matches, polls
from node_process import LIMIT

DOCS = pathlib.Path(__file__).parents[2] / "docs"


def run(isochron, demo, block):
    text = "\n".join(PROMPT.findall(block))
    text = re.sub(r"127\.0\.0\.1:(543\d)", lambda port: demo.sql[int(port[1]) - 5433], text)
    arguments = shlex.split(text)[1:] if block.startswith("$") else ["sql", demo.sql[0]]
    if arguments[0] in ("bank", "commit-wait"):
        arguments += ["--at", demo.sql[0]]
    return subprocess.run(
        [isochron, *arguments], input=text + "\n", cwd=demo.folder.name, text=True,
        stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=5 * LIMIT, check=False,
    ).stdout


def check(isochron, demo, block):
    excerpt = PROMPT.sub("", block)
    assert excerpt.strip(), f"this block shows no output:\n{block}"
    deadline = time.monotonic() + (LIMIT if polls(block) else 0)
    while not matches(excerpt, output := run(isochron, demo, block)):
        assert time.monotonic() < deadline, f"the page says:\n{block}\nthe output is:\n{output}"
        time.sleep(0.3)
    assert ("ERROR" in output) == ("ERROR" in excerpt), output
    print(output, flush=True)


def main(isochron, pages):
    text = "".join(page.read_text("utf-8") for page in sorted(DOCS.glob(pages)))
    blocks = re.findall(r"```console\n(.*?)```", text, re.DOTALL)
    assert blocks, f"{pages} has no commands"
    demo = Demo(isochron)
    try:
        for block in blocks:
            check(isochron, demo, block)
    finally:
        demo.stop()


if __name__ == "__main__":
    main(*sys.argv[1:])
