// Tests isochron.check(): it finds each kind of damage, and nothing in a healthy cluster. The
// damage comes from replaced functions, and from writes below SQL.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/substitute.h"
#include "runtime/levels/cluster_level.h"
#include "sql/engine/catalog/catalog.h"
#include "sql/engine/rows/row_codec.h"
#include "sql/engine/types/error.h"
#include "storage/store/store.h"
#include "tests/sql/session/sql_cluster.h"

namespace sql {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::UnorderedElementsAre;

runtime::Task<absl::Status> WriteBelowSql(const txn::Key* key, const std::string* value,
                                          txn::Transaction* transaction) {
  co_return value != nullptr ? transaction->Put(*key, *value) : transaction->Delete(*key);
}

runtime::Task<std::vector<txn::ScannedRow>> ReadBelowSql(txn::Gateway* gateway,
                                                         txn::KeyRange range) {
  const std::unique_ptr<txn::ReadOnly> reads = gateway->BeginReadOnly({});
  co_return (co_await reads->Scan({.range = std::move(range)})).value().rows;
}

class CheckJobTest : public testing::Test {
 protected:
  std::vector<std::string> Sql(const std::string& text, const std::string& user = "isochron") {
    Client& client = sql_.Run(user, text);
    EXPECT_TRUE(client.status().ok()) << text << ": " << client.status();
    return client.TakeRows();
  }
  std::string StateOf(const std::string& text, const std::string& user = "isochron") {
    const absl::Status status = sql_.Run(user, text).status();
    return status.ok() ? "" : ReportOf(status).sqlstate;
  }
  std::vector<std::string> Problems(const std::string& columns = "object, key, problem") {
    return Sql("SELECT " + columns + " FROM isochron.check()");
  }

  const Table& TableNamed(const std::string& name) {
    catalog_ = cluster_.Await(1, sql_.database(1)->NewestCatalog()).value().value();
    return *catalog_->FindTable("public", name);
  }
  std::vector<txn::ScannedRow> Entries(const Table& table, const Index& index) {
    const IndexCodec codec(*catalog_, table, index);
    auto rows = cluster_.Await(1, ReadBelowSql(cluster_.gateway(1), codec.All())).value();
    std::erase_if(rows, [&codec](const txn::ScannedRow& row) { return !codec.Has(row.key); });
    return rows;
  }
  // A null value deletes the key.
  void Write(const txn::Key& key, const std::string* value) {
    const txn::Gateway::Body write = std::bind_front(WriteBelowSql, &key, value);
    ASSERT_TRUE(cluster_.Await(1, cluster_.gateway(1)->Run(write)).value().ok());
  }
  // Writes a row, and those of its entries that replace no other.
  void Smuggle(const std::string& name, const Row& row) {
    const Table& table = TableNamed(name);
    for (const Index& index : table.indexes) {
      const StoredRow entry = IndexCodec(*catalog_, table, index).Encode(row);
      if (std::ranges::count(Entries(table, index), entry.key, &txn::ScannedRow::key) == 0)
        Write(entry.key, &entry.value);
    }
  }

  void CreateEveryKindOfIndex() {
    Sql(R"(CREATE EXTENSION pg_trgm; CREATE EXTENSION btree_gist;
      CREATE DOMAIN positive AS int NOT NULL CHECK (VALUE > 0);
      CREATE FUNCTION half(n int) RETURNS int IMMUTABLE LANGUAGE plpgsql
        AS 'BEGIN RETURN (SELECT n / 2); END';
      CREATE TABLE parent (p int PRIMARY KEY); INSERT INTO parent VALUES (1);
      CREATE TABLE t (p int DEFAULT 1 REFERENCES parent, id int, n positive CHECK (half(n) >= 0),
        price numeric, s text COLLATE "en-US-x-icu", j jsonb, r int4range,
        twice int GENERATED ALWAYS AS (2 * n) STORED, PRIMARY KEY (p, id),
        UNIQUE (s), UNIQUE (n) DEFERRABLE, EXCLUDE USING gist (p WITH =, r WITH &&))
        WITH (interleave_in = 'parent');
      CREATE INDEX ON t (price DESC) INCLUDE (s); CREATE INDEX ON t (half(n)) WHERE id > 0;
      CREATE INDEX ON t USING hash (n); CREATE INDEX ON t USING gin (j);
      CREATE INDEX ON t USING gin (s gin_trgm_ops); CREATE INDEX ON t USING gist (r);
      CREATE INDEX ON t USING gin (to_tsvector('english', s));
      CREATE INDEX ON t (p, n) WITH (interleave_in = 'parent'))");
  }
  static std::string InsertOf(int first, int last) {
    return absl::Substitute(
        "INSERT INTO t (id, n, price, s, j, r) SELECT g, g, g * 1.50, 'word ' || g, "
        "jsonb_build_object('a', g), int4range(g, g + 1) FROM generate_series($0, $1) g",
        first, last);
  }

  SqlCluster sql_;
  txn::TransactionCluster& cluster_ = sql_.cluster();
  std::shared_ptr<const Catalog> catalog_;
};

TEST_F(CheckJobTest, FindsNothingInAHealthyClusterUnderWrites) {
  CreateEveryKindOfIndex();
  Sql(InsertOf(1, 20) + R"(;
      CREATE TYPE pair AS (a int, b positive);
      CREATE TABLE plain (v pair, k int); INSERT INTO plain VALUES ('(1,2)', NULL), (NULL, NULL);
      CREATE UNIQUE INDEX ON plain (k) INCLUDE (v);
      CREATE MATERIALIZED VIEW m AS SELECT n FROM plain LEFT JOIN t ON false;
      CREATE TABLE parts (k int) PARTITION BY RANGE (k);
      CREATE TABLE rest PARTITION OF parts DEFAULT; INSERT INTO parts VALUES (1))");
  Sql(R"(ALTER TYPE pair DROP ATTRIBUTE a; ALTER TABLE plain ADD later int NOT NULL DEFAULT 5;
      ALTER TABLE plain ADD CHECK (later < 0) NOT VALID;
      ALTER TABLE plain ADD FOREIGN KEY (later) REFERENCES parent NOT VALID;
      ALTER DOMAIN positive ADD CHECK (VALUE > 10) NOT VALID)");
  sql_.client("writer", 2);
  for (int round = 1; round <= 3; ++round) {
    // The writer keeps its locks and commits all through the check.
    sql_.Begin("writer", absl::Substitute(R"(DO 'BEGIN FOR i IN 1..8 LOOP
        UPDATE t SET n = n + 100, s = s || i, price = price + 1 WHERE id = 11 + i;
        DELETE FROM t WHERE id = $0 * 100 + i - 1; INSERT INTO t (id, n) VALUES ($0 * 100 + i,
        $0 * 10000 + i); PERFORM pg_sleep(0.02); COMMIT; END LOOP; END')",
                                          round));
    ASSERT_TRUE(sql_.client("writer")->running());
    EXPECT_THAT(Sql("SELECT * FROM isochron.check(cluster => true)"), IsEmpty());
    ASSERT_TRUE(sql_.Await("writer"));
    EXPECT_EQ(sql_.client("writer")->status(), absl::OkStatus());
  }
  Sql("BEGIN; LOCK TABLE t; DELETE FROM t", "writer");
  EXPECT_THAT(Problems(), IsEmpty());
  Sql("ROLLBACK", "writer");
  EXPECT_THAT(Sql("SELECT description, state, phase, done FROM isochron.jobs ORDER BY id DESC "
                  "LIMIT 1"),
              ElementsAre("database isochron|succeeded|problems found: 0|29"));
  EXPECT_THAT(Sql("TABLE isochron.history_holds"), IsEmpty());
}

TEST_F(CheckJobTest, FindsAKeyInTwoPartitions) {
  Sql(R"(CREATE TABLE p (k int PRIMARY KEY, a int, b int, UNIQUE (a) WITH (across_partitions),
        UNIQUE (b) WITH (across_partitions) DEFERRABLE) PARTITION BY LIST (k);
      CREATE TABLE p1 PARTITION OF p FOR VALUES IN (1); CREATE TABLE p2 PARTITION OF p DEFAULT;
      INSERT INTO p VALUES (1, 7, 7))");
  Smuggle("p2", {Datum(int64_t{2}), Datum(int64_t{7}), Datum(int64_t{7})});
  EXPECT_THAT(
      Sql("SELECT object, key, problem FROM isochron.check('{p2}')"),
      UnorderedElementsAre("index p2_a_key|(k)=(2)|two partitions have the same unique key",
                           "index p2_b_key|(k)=(2)|two partitions have the same unique key"));
}

TEST_F(CheckJobTest, FindsMissingAndExtraEntriesInEveryKindOfIndex) {
  CreateEveryKindOfIndex();
  Sql(InsertOf(1, 1));
  const Table& table = TableNamed("t");
  std::vector<txn::ScannedRow> old_entries;
  std::vector<std::string> expected;
  for (const Index& index : table.indexes) {
    if (&index == &table.primary()) continue;
    old_entries.push_back(Entries(table, index).back());
    for (const char* problem : {"an entry of a row is missing", "an entry has no row"}) {
      expected.push_back(
          absl::StrCat("index ", index.name, "|", problem, "|REINDEX INDEX public.", index.name));
    }
  }
  Sql("DELETE FROM t; " + InsertOf(7, 7));
  // Each index keeps its number of entries.
  for (size_t i = 0; i < old_entries.size(); ++i) {
    Write(Entries(table, table.indexes[i + 1]).back().key, nullptr);
    Write(old_entries[i].key, &old_entries[i].value);
  }
  EXPECT_THAT(Problems("object, problem, remedy"), testing::UnorderedElementsAreArray(expected));
  EXPECT_THAT(Sql("SELECT database, relation, key FROM isochron.check('{t}') "
                  "WHERE object IN ('index t_n_idx', 'index t_j_idx')"),
              UnorderedElementsAre(
                  "isochron|public.t|(p, id)=(1, 7)", "isochron|public.t|(p, id)=(1, 7)",
                  "isochron|public.t|(n, p, id)=(1, 1, 1)", "isochron|public.t|(p, id)=(1, 1)"));
  EXPECT_THAT(Sql("SELECT * FROM isochron.check('{parent}')"), IsEmpty());
}

TEST_F(CheckJobTest, FindsWhatAReplacedFunctionHasMadeFalse) {
  Sql(R"(CREATE FUNCTION f(n int) RETURNS int IMMUTABLE RETURN n;
      CREATE DOMAIN small AS int CHECK (f(VALUE) < 10);
      CREATE TABLE t (id int PRIMARY KEY CONSTRAINT low CHECK (f(id) < 10), ds small[],
        g int GENERATED ALWAYS AS (f(id)) STORED);
      CREATE INDEX by_f ON t (f(id)); CREATE INDEX few ON t (id) WHERE f(id) > 10;
      CREATE TABLE p (id int) PARTITION BY RANGE (f(id));
      CREATE TABLE p0 PARTITION OF p FOR VALUES FROM (0) TO (10);
      INSERT INTO t VALUES (0, '{0}'), (2, '{0,2}'); INSERT INTO p VALUES (0), (2))");
  Sql("CREATE OR REPLACE FUNCTION f(n int) RETURNS int IMMUTABLE RETURN 10 * n");
  EXPECT_THAT(Problems(),
              UnorderedElementsAre(
                  "constraint low|(id)=(2)|a row violates the check constraint",
                  "column g|(id)=(2)|a stored value differs from its generation expression",
                  "column ds|(id)=(2)|a value violates a constraint of its domain",
                  "index by_f|(id)=(2)|an entry of a row is missing",
                  "index by_f|(f(id), id)=(2, 2)|an entry does not match its row",
                  "index few|(id)=(2)|an entry of a row is missing",
                  "partition bound|(id)=(2)|a row lies outside the bound of its partition"));
  EXPECT_THAT(Sql("SELECT relation FROM isochron.check('{p}')"), ElementsAre("public.p0"));
  Sql("CREATE OR REPLACE FUNCTION f(n int) RETURNS int IMMUTABLE RETURN n + 0 / n");
  EXPECT_THAT(Problems("DISTINCT key, problem, detail"),
              UnorderedElementsAre("(id)=(0)|its expression fails for a row|division by zero",
                                   "(id)=(2)|its expression fails for a row|division by zero"));
}

TEST_F(CheckJobTest, FindsRowsThatNoStatementCouldHaveWritten) {
  Sql(R"(CREATE TABLE t (id int PRIMARY KEY, a int NOT NULL, u int UNIQUE, d int UNIQUE DEFERRABLE,
        x int, EXCLUDE (x WITH =), up int REFERENCES t);
      INSERT INTO t VALUES (1, 1, 1, 1, 1, 1);
      CREATE TABLE k (id numeric PRIMARY KEY); INSERT INTO k VALUES (1.50), (2), (3);
      CREATE TABLE c (id int PRIMARY KEY, v int); CREATE INDEX ON c (id) INCLUDE (v);
      INSERT INTO c VALUES (1, 1))");
  const Datum one(int64_t{1});
  Smuggle("t", {Datum(int64_t{2}), Datum(), one, one, one, Datum(int64_t{9})});
  const Table& c = TableNamed("c");
  const StoredRow changed = IndexCodec(*catalog_, c, c.primary()).Encode({one, Datum()});
  Write(changed.key, &changed.value);
  const std::string garbage = "\xff";
  Write(IndexCodec(*catalog_, c, c.indexes[1]).All().start + "?", &garbage);
  const Table& k = TableNamed("k");
  const std::vector<txn::ScannedRow> rows = Entries(k, k.primary());
  Write(rows[1].key, &rows[0].value);
  Write(rows[2].key, &garbage);
  EXPECT_THAT(Problems(),
              UnorderedElementsAre(
                  "column a|(id)=(2)|a null violates NOT NULL",
                  "constraint t_up_fkey|(id)=(2)|a row references a row that does not exist",
                  "index t_u_key|(id)=(2)|two rows have the same unique key",
                  "index t_d_key|(id)=(2)|two rows have the same unique key",
                  "index t_x_excl|(id)=(2)|two rows violate the exclusion constraint",
                  "index c_id_v_idx|(id)=(1)|the entry of a row has wrong values",
                  HasSubstr("3f|an entry cannot be read"),
                  "index k_pkey|(id)=(1.50)|a row is stored under another key than its values give",
                  "rows|(id)=(3)|a row cannot be read"));
}

TEST_F(CheckJobTest, ReindexMovesARowThatHasAWrongPrimaryKey) {
  Sql(R"(CREATE TABLE t (id numeric PRIMARY KEY, u int) PARTITION BY RANGE (id);
      CREATE TABLE low PARTITION OF t DEFAULT; INSERT INTO t VALUES (1.50, 1);
      CREATE TABLE k (id numeric PRIMARY KEY, u int UNIQUE); INSERT INTO k VALUES (1.50, 1);
      CREATE TABLE child (id numeric PRIMARY KEY REFERENCES k) WITH (interleave_in = 'k');
      INSERT INTO child VALUES (1.5))");
  // The value has the id too, because a key does not keep its trailing zero.
  const auto misplace = [this](const std::string& name) {
    Sql(absl::StrCat("INSERT INTO ", name, " VALUES (2, 2)"));
    const Table& table = TableNamed(name);
    const std::vector<txn::ScannedRow> rows = Entries(table, table.primary());
    Write(rows[1].key, &rows[0].value);
    Write(rows[0].key, nullptr);
  };
  const std::vector<std::pair<std::string, std::string>> cures = {
      {"k", "REINDEX INDEX k_pkey"},
      {"k", "BEGIN; INSERT INTO k VALUES (9, 9); REINDEX TABLE k; DELETE FROM k WHERE u = 9; END"},
      {"low", "SET isochron.online_build_rows = 0; REINDEX INDEX t_pkey"},
      {"low", "REINDEX DATABASE isochron"}};
  for (const auto& [name, cure] : cures) {
    misplace(name);
    const std::string read = absl::StrCat("SELECT u FROM ", name, " WHERE id = 1.5");
    EXPECT_THAT(Sql(read), IsEmpty()) << cure;
    Sql(cure);
    EXPECT_THAT(Sql(read), ElementsAre("1")) << cure;
    EXPECT_THAT(Problems(), IsEmpty()) << cure;
    // A sound table keeps its rows where they are.
    const IndexId primary = TableNamed(name).primary().id;
    Sql(cure);
    EXPECT_EQ(TableNamed(name).primary().id, primary) << cure;
  }
}

TEST_F(CheckJobTest, ComparesTheReplicas) {
  Sql("CREATE TABLE t (id int PRIMARY KEY, v int); "
      "INSERT INTO t SELECT 2 * g, 0 FROM generate_series(1, 1100) g");
  const Table& table = TableNamed("t");
  const IndexCodec codec(*catalog_, table, table.primary());
  const auto row = [&codec](int64_t id) { return codec.Encode({Datum(id), Datum(id)}); };
  cluster_.RunFor(std::chrono::seconds(1));
  storage::Store* const store = cluster_.program(2)->host()->store();
  const runtime::Timestamp now = cluster_.program(2)->truetime().Now().earliest;
  storage::ApplyBatch batch(store->epoch());
  batch.Put(row(3).key, now, row(3).value);
  batch.Put(row(2100).key, now, row(2100).value);
  batch.Delete(row(2200).key, now);
  ASSERT_EQ(cluster_.Await(2, store->Write(std::move(batch))), absl::OkStatus());
  EXPECT_THAT(Problems("relation, key, problem"),
              ElementsAre("public.t|t (3)|the replica on node 2 differs",
                          "public.t|t (2100)|the replica on node 2 differs",
                          "public.t|t (2200)|the replica on node 2 differs"));
}

TEST_F(CheckJobTest, NamesANodeThatDoesNotAnswerOnce) {
  Sql("CREATE TABLE a (n int); CREATE TABLE b (n int)");
  const auto node = [](uint32_t number) { return runtime::NodeId(number); };
  cluster_.universe().Partition({{node(1), node(2), node(4)}, {node(3)}});
  cluster_.RunFor(std::chrono::seconds(15));
  EXPECT_THAT(Problems("problem"),
              ElementsAre("node 3 does not answer, so its replicas are not compared"));
  cluster_.universe().Heal();
  cluster_.RunFor(std::chrono::seconds(5));
  EXPECT_THAT(Problems(), IsEmpty());
}

TEST_F(CheckJobTest, WaitsForItsLevel) {
  cluster_.world(1).level().Set(runtime::Level::k2);
  EXPECT_EQ(StateOf("SELECT isochron.check()"), "55000");
  EXPECT_THAT(Sql("TABLE isochron.jobs"), IsEmpty());
}

TEST_F(CheckJobTest, GoesOnFromItsCheckpointAtTheSameTimestamp) {
  Sql(R"(CREATE FUNCTION f(n int) RETURNS int IMMUTABLE RETURN n;
      CREATE TABLE t (id int PRIMARY KEY CHECK (id % 500 <> 1 OR f(id) > 0));
      CREATE INDEX ON t (id) WHERE id < 151 AND f(id) > 0;
      INSERT INTO t SELECT generate_series(1, 1600))");
  // A page of 1,000 rows takes longer than the time between two checkpoints.
  Sql(R"(CREATE OR REPLACE FUNCTION f(n int) RETURNS int IMMUTABLE LANGUAGE plpgsql
      AS 'BEGIN IF n > 500 THEN PERFORM pg_sleep(3); END IF; RETURN 0; END')");
  const std::string job = Sql("SELECT isochron.start_check('{t}')").at(0);
  cluster_.RunFor(std::chrono::seconds(5));
  Sql("SELECT isochron.pause_job(" + job + ")");
  cluster_.RunFor(std::chrono::seconds(2));
  const std::string state = "SELECT state, runs, done FROM isochron.jobs WHERE id = ";
  EXPECT_THAT(Sql(state + job), ElementsAre("paused|1|1000"));
  Sql("DELETE FROM t WHERE id IN (1001, 1501); SELECT isochron.resume_job(" + job + ")");
  EXPECT_THAT(Sql("SELECT problem, count(*) FROM isochron.check_problems(" + job + ") GROUP BY 1"),
              UnorderedElementsAre("a row violates the check constraint|4",
                                   "an entry does not match its row|100",
                                   "further problems, not listed: 50|1"));
  EXPECT_THAT(Sql(state + job), ElementsAre("succeeded|2|1600"));

  const std::string other = Sql("SELECT isochron.start_check()").at(0);
  cluster_.RunFor(std::chrono::seconds(1));
  EXPECT_THAT(Sql("SELECT kind FROM isochron.history_holds"), ElementsAre("check"));
  Sql("SELECT isochron.cancel_job(" + other + ")");
  EXPECT_EQ(StateOf("SELECT isochron.check_problems(" + other + ")"), "57014");
  EXPECT_THAT(Sql("TABLE isochron.history_holds"), IsEmpty());
}

TEST_F(CheckJobTest, ChecksRightsAndHidesValues) {
  Sql(R"(CREATE ROLE ada LOGIN; CREATE ROLE ben LOGIN; GRANT CREATE ON SCHEMA public TO ada)");
  Sql(R"(CREATE FUNCTION f(n int) RETURNS int IMMUTABLE RETURN n;
      CREATE TABLE t (id int PRIMARY KEY CHECK (f(id) > 0)); INSERT INTO t VALUES (7);
      CREATE VIEW v AS TABLE t;
      CREATE OR REPLACE FUNCTION f(n int) RETURNS int IMMUTABLE LANGUAGE plpgsql
        AS 'BEGIN RAISE ''% as % of %'', n, current_user, session_user; END')",
      "ada");
  const std::string check = "SELECT key, detail FROM isochron.check('{t}')";
  EXPECT_THAT(Sql(check), ElementsAre("(id)=(7)|7 as ada of ada"));
  EXPECT_EQ(StateOf(check, "ada"), "42501");
  Sql("GRANT EXECUTE ON FUNCTION isochron.check(), isochron.check(regclass[]), "
      "isochron.check(regclass[], bool), isochron.check_problems TO ada, ben");
  EXPECT_THAT(Sql(check, "ada"), ElementsAre("(id)=(7)|7 as ada of ada"));
  EXPECT_EQ(StateOf(check, "ben"), "42501");
  EXPECT_EQ(StateOf("SELECT isochron.check()", "ada"), "42501");
  EXPECT_EQ(StateOf("SELECT isochron.check(cluster => true)", "ada"), "42501");
  const std::string read = "SELECT key, detail FROM isochron.check_problems(1)";
  EXPECT_THAT(Sql(read, "ben"), ElementsAre("NULL|NULL"));
  Sql("GRANT SELECT ON t TO ben");
  EXPECT_THAT(Sql(read, "ben"), ElementsAre("(id)=(7)|NULL"));
  Sql("ALTER TABLE t ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY");
  EXPECT_THAT(Sql(check, "ada"), ElementsAre("NULL|NULL"));

  EXPECT_EQ(StateOf("SELECT isochron.check('{v}')"), "42809");
  EXPECT_EQ(StateOf("SELECT isochron.check('{NULL}')"), "22004");
  EXPECT_EQ(StateOf("SELECT isochron.check('{t}', true)"), "22023");
  EXPECT_EQ(StateOf("SELECT isochron.check_problems(99)"), "42704");
  EXPECT_EQ(StateOf("BEGIN; SELECT isochron.check()"), "25001");
  Sql("ROLLBACK");
}

}  // namespace
}  // namespace sql
