"""PostgreSQL 15 gives the results that the files of this folder expect. See README.md.

Usage: postgresql_test.py [FILE.slt...]
"""

import difflib
import re
import sys
from pathlib import Path

HERE = Path(__file__).resolve().parent
sys.path += [str(HERE.parents[1] / folder) for folder in ("applications", "cluster")]

from databases import HAS_POSTGRESQL, postgresql
from node_process import LIMIT
from sessions import SERVER_FLAGS, Sessions
from story import DIFFERS, FAULT, SKIPS, STOPS, VARIES, blocks

SKIPPED = 77
# This follows a statement that fails in Isochron, so that it has no effect in PostgreSQL either.
UNDONE = "ZZ000"
UNDO = f"\n; DO $$ BEGIN RAISE SQLSTATE '{UNDONE}'; END $$"
OUR_PARAMETERS = re.compile(
    r"\s+WITH \(((interleave_in|split_at|replicas|buckets) = ('[^']*'|\d+)(, )?)+\)")
EXPLAIN = re.compile(r"(^|;)\s*EXPLAIN\b[^;]*;?$", re.I)
READS_A_TABLE = r'\b(FROM|JOIN|TABLE|COPY|INTO|UPDATE|EXECUTE)\s+[\w."]+(?![\w."(])'
COMBINES_ROWS = r"\b(UNION|INTERSECT|EXCEPT|GROUP\s+BY|DISTINCT)\b"


def is_ordered(text):
    """Whether the last statement of `text` defines the order of its rows."""
    outer = text = re.sub(r"'[^']*'", "''", text)
    while (shorter := re.sub(r"\([^()]*\)", "", outer)) != outer:
        outer = shorter
    if re.search(r"\bORDER\s+BY\b|^\s*FETCH\b", outer.rstrip("; \n").split(";")[-1], re.I):
        return True
    return not re.search(f"{READS_A_TABLE}|{COMBINES_ROWS}", text, re.I)


def expectation(block):
    """Returns the outcome that the block expects: ok, waits, rows, count N or error SQLSTATE."""
    words = block.argument.split()
    if words[:1] == ["error"]:
        return f"error {words[1]}"
    if words[:1] == ["count"] or block.verb == "copy":
        return f"count {words[-1]}"
    if block.verb == "query" or block.argument == "rows":
        return "rows"
    return "waits" if block.argument == "waiting" else "ok"


def is_our_refusal(block):
    """Whether the block expects an error that says nothing about PostgreSQL."""
    expected = expectation(block)
    return expected == "error 0A000" or (
        expected.startswith("error") and OUR_PARAMETERS.search(block.text) is not None)


class Player:
    """Plays the blocks of one file."""

    def __init__(self, sessions):
        self.sessions = sessions
        self.name = "main"
        self.kept = {}
        self.texts = {}  # Each session's last statement.

    @property
    def session(self):
        return self.sessions[self.name]

    def start(self, block):
        text = OUR_PARAMETERS.sub("", block.text)
        for name, value in self.kept.items():
            text = text.replace(f"${{{name}}}", value)
        self.texts[self.name] = text
        if is_our_refusal(block) or (block.mark and expectation(block).startswith("error")):
            text += UNDO
        self.session.start(text, "".join(line + "\n" for line in block.data))

    def outcome(self, block):
        """Returns the outcome in the form of expectation(), and the rows or the message."""
        expected = expectation(block)
        self.sessions.settle()
        done = self.session.last.done()
        if block.verb == "begin":
            return "waits" if expected == "waits" and not done else "ok", []
        if not done and expected not in ("error 55P03", "error 57014"):  # Timeouts end a wait.
            self.session.cancel()
            return "waits", []
        result = self.session.last.result(LIMIT)
        self.sessions.settle()
        if result.error not in ("", UNDONE):
            return f"error {result.error}", [result.message]
        if block.verb == "let":
            self.kept[block.argument] = result.rows[0]
        if expected == "rows":
            return "rows", [line for row in result.rows for line in (row or "(empty)").split("\n")]
        return f"count {result.count}" if expected.startswith("count") else "ok", []

    def difference(self, block):
        """Plays the block. Returns how PostgreSQL differs, or None if nothing is compared."""
        if block.verb == "session":
            self.name = block.argument.split()[0]
        if block.verb in ("session", "sleep") or block.mark == SKIPS:
            return None
        if block.verb != "await":
            self.start(block)
        actual, lines = self.outcome(block)
        if is_our_refusal(block):
            return None
        if actual != expectation(block):
            return [f"-{block.verb} {block.argument}", f"+{actual}", *lines]
        text = self.texts[self.name]
        if actual != "rows" or EXPLAIN.search(text):
            return []
        arrange = list if block.argument != "rowsort" and is_ordered(text) else sorted
        return list(difflib.unified_diff(arrange(block.data), arrange(lines), lineterm=""))[2:]


def judge(port, path):
    """Plays a file. Yields for each compared block whether it agrees, is marked or is wrong."""
    with Sessions(port) as sessions:
        player = Player(sessions)
        for block in blocks(path):
            if block.mark == STOPS:
                return
            lines = player.difference(block)
            marked = block.mark in (DIFFERS, FAULT) or (block.mark == VARIES and bool(lines))
            if bool(lines) != marked:
                print(f"{path.name}:{block.line}:", *block.statement,
                      *(lines or ["No difference: remove the mark."]), "", sep="\n", flush=True)
                yield "wrong"
            elif lines is not None:
                yield "marked" if marked else "agrees"
            for statement in block.also:
                player.session.ask(statement)


def main(paths):
    if not HAS_POSTGRESQL:
        return SKIPPED
    with postgresql(*SERVER_FLAGS) as server:
        verdicts = [verdict for path in paths for verdict in judge(server.port, path)]
    agrees, marked, wrong = map(verdicts.count, ("agrees", "marked", "wrong"))
    print(f"{agrees} results are PostgreSQL's, {marked} differ as marked, and {wrong} are wrong.")
    if wrong:
        print("Lines with + are PostgreSQL's. tests/sql/logic/README.md describes the marks.")
    return 1 if wrong else 0


if __name__ == "__main__":
    sys.exit(main([Path(name) for name in sys.argv[1:]] or sorted(HERE.glob("*.slt"))))
