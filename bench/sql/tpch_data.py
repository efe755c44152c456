"""Generates the tables of TPC-H, a benchmark of the Transaction Processing Performance Council.

The columns, sizes and distributions are modelled on that benchmark. The rows are not those of its
generator dbgen, so results cannot be compared with published ones.
"""

import datetime
import random
from typing import Iterator

Row = tuple[object, ...]

SCHEMA = """
CREATE TABLE region (r_regionkey int PRIMARY KEY, r_name char(25), r_comment varchar(152));
CREATE TABLE nation (n_nationkey int PRIMARY KEY, n_name char(25), n_regionkey int,
  n_comment varchar(152));
CREATE TABLE supplier (s_suppkey int PRIMARY KEY, s_name char(25), s_address varchar(40),
  s_nationkey int, s_phone char(15), s_acctbal numeric(15, 2), s_comment varchar(101));
CREATE TABLE customer (c_custkey int PRIMARY KEY, c_name varchar(25), c_address varchar(40),
  c_nationkey int, c_phone char(15), c_acctbal numeric(15, 2), c_mktsegment char(10),
  c_comment varchar(117));
CREATE TABLE part (p_partkey int PRIMARY KEY, p_name varchar(55), p_mfgr char(25),
  p_brand char(10), p_type varchar(25), p_size int, p_container char(10),
  p_retailprice numeric(15, 2), p_comment varchar(23));
CREATE TABLE partsupp (ps_partkey int, ps_suppkey int, ps_availqty int,
  ps_supplycost numeric(15, 2), ps_comment varchar(199), PRIMARY KEY (ps_partkey, ps_suppkey));
CREATE TABLE orders (o_orderkey int PRIMARY KEY, o_custkey int, o_orderstatus char(1),
  o_totalprice numeric(15, 2), o_orderdate date, o_orderpriority char(15), o_clerk char(15),
  o_shippriority int, o_comment varchar(79));
CREATE TABLE lineitem (l_orderkey int, l_partkey int, l_suppkey int, l_linenumber int,
  l_quantity numeric(15, 2), l_extendedprice numeric(15, 2), l_discount numeric(15, 2),
  l_tax numeric(15, 2), l_returnflag char(1), l_linestatus char(1), l_shipdate date,
  l_commitdate date, l_receiptdate date, l_shipinstruct char(25), l_shipmode char(10),
  l_comment varchar(44), PRIMARY KEY (l_orderkey, l_linenumber));
-- Without this index, PostgreSQL scans lineitem once per part in queries 17 and 20.
CREATE INDEX lineitem_parts ON lineitem (l_partkey, l_suppkey);
"""

REGIONS = {
    "AFRICA": ["ALGERIA", "ETHIOPIA", "KENYA", "MOROCCO", "MOZAMBIQUE"],
    "AMERICA": ["ARGENTINA", "BRAZIL", "CANADA", "PERU", "UNITED STATES"],
    "ASIA": ["CHINA", "INDIA", "INDONESIA", "JAPAN", "VIETNAM"],
    "EUROPE": ["FRANCE", "GERMANY", "ROMANIA", "RUSSIA", "UNITED KINGDOM"],
    "MIDDLE EAST": ["EGYPT", "IRAN", "IRAQ", "JORDAN", "SAUDI ARABIA"],
}
NATIONS = 25
SEGMENTS = ["AUTOMOBILE", "BUILDING", "FURNITURE", "HOUSEHOLD", "MACHINERY"]
PRIORITIES = ["1-URGENT", "2-HIGH", "3-MEDIUM", "4-NOT SPECIFIED", "5-LOW"]
INSTRUCTIONS = ["COLLECT COD", "DELIVER IN PERSON", "NONE", "TAKE BACK RETURN"]
MODES = ["AIR", "FOB", "MAIL", "RAIL", "REG AIR", "SHIP", "TRUCK"]
# A type or a container has one word from each list.
TYPES = [
    ["ECONOMY", "LARGE", "MEDIUM", "PROMO", "SMALL", "STANDARD"],
    ["ANODIZED", "BRUSHED", "BURNISHED", "PLATED", "POLISHED"],
    ["BRASS", "COPPER", "NICKEL", "STEEL", "TIN"],
]
CONTAINERS = [
    ["JUMBO", "LG", "MED", "SM", "WRAP"],
    ["BAG", "BOX", "CAN", "CASE", "DRUM", "JAR", "PACK", "PKG"],
]
# Only the words that queries search for are real.
COLOURS = ["forest", "green", *(f"hue{number}" for number in range(90))]
WORDS = ["special", "requests", "Customer", "Complaints", *(f"word{n}" for n in range(40))]
DAYS = [str(datetime.date(1992, 1, 1) + datetime.timedelta(day)) for day in range(2557)]
TODAY = DAYS.index("1995-06-17")
LAST_ORDER_DAY = len(DAYS) - 152


def money(cents: int) -> str:
    return f"{cents / 100:.2f}"


def price_in_cents(part: int) -> int:
    return 90_000 + part // 10 % 20_001 + 100 * (part % 1000)


class Generator:
    def __init__(self, scale: float, seed: int) -> None:
        self._random = random.Random(seed)
        self._suppliers = max(round(10_000 * scale), NATIONS)
        self._customers = round(150_000 * scale)
        self._parts = round(200_000 * scale)
        self._prose = " ".join(self._random.choices(WORDS, k=100_000))

    def tables(self) -> dict[str, str]:
        """Returns each table's rows in the text format of COPY."""
        lines: dict[str, list[str]] = {}
        for rows in (self._places(), self._traders(), self._catalogue(), self._sales()):
            for table, row in rows:
                lines.setdefault(table, []).append("\t".join(map(str, row)) + "\n")
        return {table: "".join(its) for table, its in lines.items()}

    def _draw(self, low: int, high: int) -> int:
        return low + int(self._random.random() * (high - low + 1))

    def _pick(self, *lists: list[str]) -> str:
        return " ".join(map(self._random.choice, lists))

    def _text(self, longest: int) -> str:
        start = self._draw(0, len(self._prose) - longest)
        return self._prose[start:start + self._draw(longest // 4, longest)]

    def _supplier_of(self, part: int, which: int) -> int:
        """Returns one of the part's four suppliers."""
        stride = 1 + part // self._suppliers % (self._suppliers // 4)
        return (part + which * stride) % self._suppliers + 1

    def _places(self) -> Iterator[tuple[str, Row]]:
        for region, (name, nations) in enumerate(REGIONS.items()):
            yield "region", (region, name, self._text(115))
            for number, nation in enumerate(nations):
                yield "nation", (5 * number + region, nation, region, self._text(114))

    def _trader(self, kind: str, key: int, nation: int) -> Row:
        phone = f"{nation + 10}-{self._draw(100, 999)}-555-{self._draw(1000, 9999)}"
        balance = money(self._draw(-99_999, 999_999))
        return key, f"{kind}#{key:09}", self._text(40), nation, phone, balance

    def _traders(self) -> Iterator[tuple[str, Row]]:
        # Every nation has a supplier, even at a small scale.
        for key in range(1, self._suppliers + 1):
            yield "supplier", (*self._trader("Supplier", key, key % NATIONS), self._text(100))
        for key in range(1, self._customers + 1):
            trader = self._trader("Customer", key, self._draw(0, NATIONS - 1))
            yield "customer", (*trader, self._pick(SEGMENTS), self._text(116))

    def _catalogue(self) -> Iterator[tuple[str, Row]]:
        for key in range(1, self._parts + 1):
            maker = self._draw(1, 5)
            yield "part", (
                key, " ".join(self._random.sample(COLOURS, 5)), f"Manufacturer#{maker}",
                f"Brand#{maker}{self._draw(1, 5)}", self._pick(*TYPES), self._draw(1, 50),
                self._pick(*CONTAINERS), money(price_in_cents(key)), self._text(22),
            )
            for which in range(4):
                yield "partsupp", (
                    key, self._supplier_of(key, which), self._draw(1, 9999),
                    money(self._draw(100, 100_000)), self._text(198),
                )

    def _sales(self) -> Iterator[tuple[str, Row]]:
        buyers = [key for key in range(1, self._customers + 1) if key % 3 != 0]
        for number in range(10 * self._customers):
            key = number // 8 * 32 + number % 8 + 1  # Three quarters of the keys are unused.
            day = self._draw(0, LAST_ORDER_DAY)
            total, states = 0, set()
            for line in range(1, self._draw(1, 7) + 1):
                part, quantity = self._draw(1, self._parts), self._draw(1, 50)
                price = quantity * price_in_cents(part)
                discount, tax = self._draw(0, 10), self._draw(0, 8)
                shipped = day + self._draw(1, 121)
                received = shipped + self._draw(1, 30)
                state = "O" if shipped > TODAY else "F"
                states.add(state)
                total += price * (100 - discount) * (100 + tax) // 10_000
                yield "lineitem", (
                    key, part, self._supplier_of(part, self._draw(0, 3)), line, quantity,
                    money(price), money(discount), money(tax),
                    "N" if received > TODAY else self._random.choice("AR"), state,
                    DAYS[shipped], DAYS[day + self._draw(30, 90)], DAYS[received],
                    self._pick(INSTRUCTIONS), self._pick(MODES), self._text(43),
                )
            yield "orders", (
                key, self._random.choice(buyers), states.pop() if len(states) == 1 else "P",
                money(total), DAYS[day], self._pick(PRIORITIES),
                f"Clerk#{self._draw(1, 1000):09}", 0, self._text(78),
            )
