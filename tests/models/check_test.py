"""Checks models with spin: each holds, and fails without each part of its rule.

Usage: check_test.py [MODEL.pml ...]
"""

import re
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

HERE = Path(__file__).resolve().parent


def verify(model, part):
    """Returns the verifier's output. A process may block for good: that models an abort."""
    with tempfile.TemporaryDirectory() as scratch:
        for source in (model, HERE / "common.inc"):
            shutil.copy(source, scratch)
        for command in (
            # -o3 keeps statements apart, so that each unreached assertion is reported.
            ["spin", f"-DOFF={part}", "-o3", "-a", model.name],
            ["gcc", "-w", "-DSAFETY", "-o", "pan", "pan.c"],
            ["./pan", "-E", "-m200000", "-w20"],
        ):
            done = subprocess.run(command, cwd=scratch, capture_output=True, text=True, timeout=300)
            if done.returncode != 0:
                break
        return done.stdout + done.stderr


def problems_of(model):
    text = model.read_text()
    pages = HERE.parent.parent.glob("docs/internals/protocol*.md")
    protocol = "".join(page.read_text() for page in pages)
    for rule in text[3 : text.index(":")].split(", "):
        if f"**{rule}**" not in protocol:
            yield f"docs/internals/protocol.md has no rule {rule}"
    output = verify(model, "nothing")
    if "errors: 0" not in output or re.search("depth too small|not completed", output):
        yield "it does not hold:\n" + output
        return
    if unreached := re.findall(r'state \d+, "(assert.*)"', output):
        yield f"no run reaches {unreached}"
    parts = sorted(set(re.findall(r"\bWITH(?:OUT)?\((\w+)\)", text)))
    if not parts:
        yield "it has no part to switch off"
    for part in parts:
        if not re.search(r"assertion violated (?!- invalid array)", verify(model, part)):
            yield f"no assertion fails without {part}"
    states = re.search(r"(\d+) states, stored", output)[1]
    print(f"{model.name}: {states} states; parts: {', '.join(parts)}", flush=True)


def main():
    models = [Path(name) for name in sys.argv[1:]] or sorted(HERE.glob("*.pml"))
    problems = [f"{model.name}: {problem}" for model in models for problem in problems_of(model)]
    sys.exit("\n".join(problems) or 0)


if __name__ == "__main__":
    main()
