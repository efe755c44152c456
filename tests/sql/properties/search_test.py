"""An inverted index finds the rows that a full scan finds."""

from property_walk import main

# Some words are prefixes of others, are stop words, change with case, or are too long for a term.
WORDS = [
    "cat", "cats", "catalog", "Cattle", "dog", "dogma", "the", "of", "a", "x1", "größe", "ΟΔΟΣ",
    "οδος", "foo-bar", "100%", "a_b", "long" * 40, "long" * 40 + "er",
]
INDEXES = [
    "words ON t USING gin (to_tsvector('english', body))",
    "trigrams ON t USING gin (body gin_trgm_ops)",
    "several ON t USING gin (n, title, tags, kept)",
    "served ON t USING gist (title gist_trgm_ops) WHERE id % 2 = 0",
]


def draw_text(walk, words_max):
    return " ".join(walk.choices(WORDS, k=walk.randint(0, words_max)))


def draw_row(walk, number):
    def maybe(value):
        return "NULL" if walk.chance(0.05) else value

    body, title = (maybe(f"'{draw_text(walk, words)}'") for words in (6, 1))
    tags = f"'{{{','.join(map(str, walk.sample(range(9), walk.randint(0, 3))))}}}'"
    return f"({number}, {body}, {title}, {maybe(walk.randint(-20, 20))}, {maybe(tags)})"


def draw_tsquery(walk, depth):
    if depth == 0 or walk.chance(0.2):
        word = walk.choice(WORDS)
        return word[: walk.randint(1, len(word))] + ":*" if walk.chance(0.25) else word
    if walk.chance(0.15):
        return "!" + draw_tsquery(walk, depth - 1)
    operator = walk.choice([" & ", " | ", " | ", " <-> ", " <2> "])
    return "(" + operator.join(draw_tsquery(walk, depth - 1) for _ in range(2)) + ")"


def draw_fragment(walk):
    text = draw_text(walk, 2)
    start = walk.choice([0, walk.randint(0, len(text))])
    return walk.choice([str, str, str.upper])(text[start : start + walk.randint(1, 9)])


def draw_regex(walk, depth=1):
    parts = [draw_fragment(walk), draw_fragment(walk), "", "", ".*", r"\m", r"\y", "[gt]", "s?"]
    if depth > 0:
        one, other = draw_regex(walk, 0), draw_regex(walk, 0)
        parts += [f"({one}|{other})", f"({one})+", f"({other})*"]
    middle = "".join(walk.choices(parts, k=walk.randint(1, 3)))
    return walk.choice(["", "", "^"]) + middle + walk.choice(["", "", "$"])


def draw_pattern_test(walk, column):
    like = "".join(walk.choice(["%", "%", "_", ""]) + draw_fragment(walk) for _ in range(2))
    return walk.choice([
        f"{column} {walk.choice(['LIKE', 'ILIKE'])} '{walk.choice([like, like[:5]])}%'",
        f"{column} ILIKE ANY (ARRAY['%{draw_fragment(walk)}', '{draw_fragment(walk)}%', NULL])",
        f"{column} {walk.choice(['~', '~*'])} '{draw_regex(walk)}'",
        f"{column} {walk.choice(['%', '%>', '%>>', '='])} '{draw_text(walk, 2)}'",
        f"'{draw_text(walk, 2)}' {walk.choice(['%', '<%', '<<%', '%>'])} {column}",
    ])


def draw_column_test(walk):
    comparison = walk.choice(["=", "=", "<", "<=", ">", ">="])
    return walk.choice([
        f"n {comparison} {walk.randint(-21, 21)}",
        f"{walk.randint(-21, 21)} {comparison} n",
        f"n IN ({walk.randint(-21, 21)}, 3, NULL)",
        f"title {comparison} '{draw_text(walk, 1)}'",
        f"tags {walk.choice(['@>', '<@', '&&', '='])} ARRAY{walk.sample(range(9), 2)}",
        f"to_tsquery('simple', '{draw_tsquery(walk, 2)}') @@ kept",
    ])


def draw_condition(walk):
    draw = walk.choice([
        lambda: f"to_tsvector('english', body) @@ to_tsquery('{draw_tsquery(walk, 3)}')",
        lambda: draw_pattern_test(walk, "body"),
        lambda: f"(id % 2 = 0 AND {draw_pattern_test(walk, 'title')})",
        lambda: draw_column_test(walk),
    ])
    condition = draw()
    while walk.chance(0.35):
        condition = f"({condition} {walk.choice(['AND', 'OR'])} {draw()})"
    return condition


def check_conditions(walk):
    for name in ("similarity", "word_similarity", "strict_word_similarity"):
        walk.run(f"SET pg_trgm.{name}_threshold = {walk.choice([0, 0.2, 0.5, 0.5, 1])}")
    for _ in range(25):
        condition = draw_condition(walk)
        expected = walk.run(f"SELECT id FROM (SELECT * FROM t OFFSET 0) t WHERE {condition}")
        walk.expect("an inverted index", f"SELECT id FROM t WHERE {condition}", expected)


def test(walk):
    for extension in ("pg_trgm", "btree_gin"):
        walk.run(f"DROP EXTENSION IF EXISTS {extension} CASCADE")
        walk.run(f"CREATE EXTENSION {extension}")
    walk.run("""CREATE TABLE t (id int PRIMARY KEY, body text, title varchar(200), n int2,
        tags int[], kept tsvector GENERATED ALWAYS AS (to_tsvector('simple', body)) STORED)""")
    # Half of the indexes are filled from existing rows. Frequent terms take several pages.
    size = walk.in_turn([30, 300])
    built_later = walk.sample(INDEXES, 2)
    for index in INDEXES:
        if index not in built_later:
            walk.run(f"CREATE INDEX {index}")
    walk.run(f"INSERT INTO t VALUES {', '.join(draw_row(walk, i) for i in range(size))}")
    for index in built_later:
        walk.run(f"CREATE INDEX {index}")
    check_conditions(walk)
    walk.run("BEGIN")
    walk.run(f"DELETE FROM t WHERE id % 3 = 0 AND {draw_condition(walk)}")
    walk.run(f"UPDATE t SET body = title || ' dogs', n = -n, id = id + {size + 1} WHERE id % 7 = 0")
    check_conditions(walk)
    walk.run("COMMIT")


if __name__ == "__main__":
    main(test, seeds=2, must_reach=[
        "using words", "using trigrams", "using several", "using served", " or ",
    ])
