"""The tables and transactions of the throughput benchmark. Every key begins with a branch."""

from dataclasses import dataclass

TELLERS = 10  # In each branch.
ACCOUNTS = 200
BRANCHES_IN_A_STATEMENT = 30

# The size of TPC-C, whose warehouses take the place of branches.
ITEMS = 2000
CUSTOMERS = 30  # In each district.

WORKS = ("tenants", "transfers", "serial", "tpcc")
LAYOUTS = ("plain", "by-hand")


@dataclass(frozen=True)
class Script:
    """A transaction. It draws a number for each :name, from a range that includes both ends."""

    draws: dict[str, tuple[int, int]]
    statements: list[str]


def share(branches: int, part: int, parts: int) -> tuple[int, int]:
    """Returns the first and the last branch of a part. Parts count from 0."""
    return part * branches // parts + 1, (part + 1) * branches // parts


def setup(layout: str, branches: int, parts: int) -> list[str]:
    """Returns the statements that create and fill the tables. By hand, they are in `parts`."""
    parent = child = ""
    if layout == "by-hand":
        child = " WITH (interleave_in = 'branch')"
        cuts = ", ".join(f"({share(branches, part, parts)[0]})" for part in range(1, parts))
        parent = f" WITH (split_at = '{cuts}')" if cuts else ""
    key = "PRIMARY KEY (b, id)"
    statements = [
        f"CREATE TABLE branch (b int PRIMARY KEY, balance bigint){parent}",
        f"CREATE TABLE teller (b int, id bigint, balance bigint, {key}){child}",
        f"CREATE TABLE account (b int, id bigint, balance bigint, {key}){child}",
        "CREATE TABLE history (b int, id bigint, teller bigint, account bigint, delta bigint,"
        f" {key}){child}",
    ]
    for first in range(1, branches + 1, BRANCHES_IN_A_STATEMENT):
        some = f"generate_series({first}, {min(first + BRANCHES_IN_A_STATEMENT - 1, branches)}) b"
        statements += [
            f"INSERT INTO branch SELECT b, 0 FROM {some}",
            f"INSERT INTO teller SELECT b, id, 0 FROM {some}, generate_series(1, {TELLERS}) id",
            f"INSERT INTO account SELECT b, id, 0 FROM {some}, generate_series(1, {ACCOUNTS}) id",
        ]
    return statements


def script(work: str, branches: int, node: int, nodes: int) -> Script:
    """Returns the transaction of the clients of a node. Nodes count from 1."""
    account, delta = (1, ACCOUNTS), (1, 5000)
    if work == "tenants":
        return Script(
            {"branch": share(branches, node - 1, nodes), "teller": (1, TELLERS),
             "account": account, "delta": delta, "entry": (1, 10**18)},
            [
                "BEGIN",
                "UPDATE account SET balance = balance + :delta WHERE b = :branch AND id = :account",
                "SELECT balance FROM account WHERE b = :branch AND id = :account",
                "UPDATE teller SET balance = balance + :delta WHERE b = :branch AND id = :teller",
                "UPDATE branch SET balance = balance + :delta WHERE b = :branch",
                "INSERT INTO history VALUES (:branch, :entry, :teller, :account, :delta)",
                "END",
            ],
        )
    anywhere = (1, branches)
    if work == "serial":
        return Script(
            {"branch": anywhere, "account": account, "delta": delta},
            [
                "BEGIN",
                "INSERT INTO orders (b, account) VALUES (:branch, :account)",
                "INSERT INTO line (order_id, amount) VALUES (currval('orders_id_seq'), :delta)",
                "END",
            ],
        )
    return Script(
        {"source": anywhere, "payer": account, "target": anywhere, "payee": account,
         "delta": delta},
        [
            "BEGIN",
            "UPDATE account SET balance = balance - :delta WHERE b = :source AND id = :payer",
            "UPDATE account SET balance = balance + :delta WHERE b = :target AND id = :payee",
            "END",
        ],
    )


# The further tables of the work `serial`.
SERIAL_TABLES = [
    "CREATE TABLE orders (id bigserial PRIMARY KEY, b int, account bigint,"
    " FOREIGN KEY (b, account) REFERENCES account)",
    "CREATE TABLE line (id bigserial PRIMARY KEY, order_id bigint REFERENCES orders, amount int)",
    "CREATE INDEX ON line (order_id)",
]
# These works keep these four sums equal.
SUMS = (
    "SELECT (SELECT sum(balance) FROM branch), (SELECT sum(balance) FROM teller),"
    " (SELECT sum(balance) FROM account), (SELECT coalesce(sum(delta), 0) FROM history)"
)
SHARDS = (
    "isochron.shards WHERE shard IN (SELECT unnest(shards) FROM isochron.tables"
    " WHERE relid IN (SELECT oid FROM pg_class WHERE relname = ANY ('{branch,teller,account,"
    "history,orders,line,warehouse,stock,order_line}')))"
)
SHARDS_AND_LEADERS = f"SELECT count(*), count(DISTINCT leader) FROM {SHARDS}"
