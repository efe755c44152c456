// Tests builds under concurrent writes (SC-BUILD), and the cleanup after them (SC-CLAIM).
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/levels/cluster_level.h"
#include "runtime/simulated/trace.h"
#include "runtime/tasks/deadline.h"
#include "runtime/tasks/sleep.h"
#include "sql/engine/expression/functions/objects/object_text.h"
#include "tests/sql/migration/schema_cluster.h"

namespace sql {

namespace {

using namespace std::chrono_literals;

constexpr char kOnline[] = "set isochron.online_build_rows = 0;";
constexpr size_t kRows = 30;

// A table and its mirror, which two nodes keep changing in the same way.
class OnlineBuildsTest : public testing::TestWithParam<const char*> {
 protected:
  explicit OnlineBuildsTest(
      const std::string& create = "create table t (id int primary key, a int, b int);") {
    EXPECT_EQ(sql_.Run(1, create + "create table mirror (id int primary key, a int, b int);"
                                   "insert into t select i, i, i from generate_series(1, 30) i;"
                                   "insert into mirror select id, a, b from t"),
              "(30)");
    for (int node = 1; node <= 2; ++node) sql_.cluster().Begin(node, KeepWriting(node));
  }

  runtime::Task<void> KeepWriting(int node) {
    runtime::Random random(static_cast<uint64_t>(node));
    while (!stopped_) {
      const int64_t id = random.Uniform(1, kRows);
      // Each changes one column. The upsert moves a row into or out of the predicate a > 0.
      const bool upsert = random.Chance(0.5);
      std::string text;
      for (const char* table : {"t", "mirror"}) {
        text += upsert ? absl::StrCat("insert into ", table, " as x (id, a, b) values (", id,
                                      ", 0, 0) on conflict (id) do update set a = -x.a;")
                       : absl::StrCat("update ", table, " set b = b + 100 where id = ", id, ";");
      }
      EXPECT_EQ(co_await sql_.Start(node, text), "(1)");
      ++writes_;
    }
  }

  // Stops the writers, and compares the table with its mirror through every index.
  void Check() {
    stopped_ = true;
    sql_.cluster().RunFor(3s);
    for (const char* rest :
         {"order by id", "where array[b] && array(select b from mirror) order by id",
          "where a between -99 and 99 order by a",
          "where a > 0 and b between 0 and 99999 order by b",
          "where b + 1 between 0 and 99999 order by b + 1"}) {
      EXPECT_EQ(sql_.Run(3, absl::StrCat("select id, a, b from t ", rest)),
                sql_.Run(3, absl::StrCat("select id, a, b from mirror ", rest)));
    }
    const CatalogLease lease = sql_.nodes().Must(1, sql_.nodes().catalog(1)->Newest());
    const Table& table = *lease.catalog->FindTable("", "t");
    EXPECT_EQ(table.build_claim, 0u);
    size_t entries = kRows;
    for (const Index& index : table.indexes) {
      entries += index.partial()
                     ? std::stoul(sql_.Run(
                           3, "select count(*) from mirror where " +
                                  ShownText({.catalog = &*lease.catalog}, &table, index.predicate)))
                     : kRows;
    }
    EXPECT_EQ(sql_.StoredRows(), entries);
    if (table.FindColumn("r")) {
      EXPECT_EQ(sql_.Run(3, "select id, r from t where r between 0 and 1 order by r"),
                sql_.Run(3, "select id, r from t order by r + 0 * b"));
    }
  }

  // Runs a text, again after each serialization failure.
  std::string Migrate(const std::string& text) {
    std::string result = "40961";
    for (int attempt = 0; attempt < 20 && result.starts_with("40961"); ++attempt) {
      result = sql_.Run(4, absl::StrCat("begin;", kOnline, text, "; commit"));
    }
    return result;
  }

  runtime::Task<std::string> RunUntil(runtime::Duration limit, std::string text) {
    co_return co_await runtime::WithTimeout(limit, sql_.Start(4, std::move(text)));
  }

  SchemaCluster sql_{1};
  bool stopped_ = false;
  int writes_ = 0;
};

TEST_P(OnlineBuildsTest, MissesNoConcurrentWrite) {
  EXPECT_EQ(Migrate(GetParam()), "COMMIT");
  EXPECT_GT(writes_, 3);
  Check();
}

TEST_P(OnlineBuildsTest, CanBeRepeatedAfterARollbackToASavepoint) {
  EXPECT_EQ(Migrate(absl::StrCat("alter table t add c int; savepoint s;", GetParam(),
                                 "; rollback to s;", GetParam())),
            "COMMIT");
  Check();
}

TEST_P(OnlineBuildsTest, LeavesNothingWhenCancelledAtAnyStep) {
  const std::string text =
      absl::StrCat("begin;", kOnline, GetParam(), "; select * from t; rollback");
  std::string result;
  for (runtime::Duration limit = 5ms; result != "ROLLBACK" && limit < 5s; limit += limit / 2) {
    result = *sql_.cluster().Await(4, RunUntil(limit, text));
  }
  EXPECT_EQ(result, "ROLLBACK");
  Check();
  EXPECT_EQ(sql_.StoredRows(), 2 * kRows);
}

// The entries go among the rows that the writers lock. The parent has no rows.
class InterleavedBuildTest : public OnlineBuildsTest {
 protected:
  InterleavedBuildTest()
      : OnlineBuildsTest(
            "create table parent (p int primary key);"
            "create table t (id int unique, a int, b int, p int default 1, primary key (p, id))"
            "with (interleave_in = 'parent');") {}

  static constexpr char kCreate[] = "create index i on t (p, b) with (interleave_in = 'parent')";
};

TEST_F(InterleavedBuildTest, MissesNoConcurrentWrite) {
  EXPECT_EQ(Migrate(absl::StrCat(kCreate, "; savepoint s; rollback to s")), "COMMIT");
  EXPECT_GT(writes_, 3);
  Check();
  EXPECT_EQ(sql_.Run(3, "select id, b from t where p = 1 and b >= 0 order by b"),
            sql_.Run(3, "select id, b from mirror order by b"));
}

TEST_F(InterleavedBuildTest, DoesNotWaitForItsOwnTransaction) {
  EXPECT_EQ(Migrate(absl::StrCat("select * from t;", kCreate)), "COMMIT");
  Check();
}

TEST_F(InterleavedBuildTest, RemovesOnlyItsOwnEntries) {
  EXPECT_EQ(sql_.Run(4, absl::StrCat("begin;", kOnline, kCreate, "; rollback")), "ROLLBACK");
  EXPECT_EQ(Migrate(kCreate), "COMMIT");
  EXPECT_EQ(Migrate("drop index i"), "COMMIT");
  Check();
}

// The primary key has a collation, so its rebuild moves the rows.
class ReindexUnderWritesTest : public OnlineBuildsTest {
 protected:
  ReindexUnderWritesTest()
      : OnlineBuildsTest(
            "create table t (id int unique, a int, b int, k text collate \"de-x-icu\" default 'x',"
            "primary key (k, id)); create index i on t (b) where a > 0;"
            "create index on t using gin ((array[b]));") {}
};

TEST_F(ReindexUnderWritesTest, MissesNoConcurrentWrite) {
  EXPECT_EQ(Migrate("reindex index i; savepoint s; reindex index t_id_key; rollback to s"),
            "COMMIT");
  EXPECT_EQ(Migrate("reindex index i; reindex table t"), "COMMIT");
  EXPECT_GT(writes_, 3);
  Check();
}

class ChangeDuringBuildTest : public OnlineBuildsTest {};

// The second change starts ever later, until the build has ended before it.
TEST_P(ChangeDuringBuildTest, LeavesIndexAndTableConsistent) {
  stopped_ = true;
  bool overlapped = true;
  for (runtime::Duration delay = 1ms; overlapped; delay += 4ms + delay / 2) {
    sql_.Run(1, "create table u (id int primary key, a int, b int); insert into u table t");
    const auto built = std::make_shared<std::optional<std::string>>();
    const std::string build = absl::StrCat(kOnline, "create index on u (a) where b > 0");
    sql_.cluster().Begin(3, txn::KeepResult(sql_.Start(3, build), built));
    sql_.cluster().RunFor(delay);
    overlapped = !built->has_value();
    ASSERT_EQ(Migrate(GetParam()), "COMMIT");
    ASSERT_TRUE(sql_.cluster().RunUntil([&] { return built->has_value(); }));
    EXPECT_TRUE(**built == "CREATE INDEX" || (*built)->starts_with("4")) << **built;
    const std::string rows = sql_.Run(2, "update u set a = a + 1; select count(*) from u");
    const std::string indexes =
        sql_.Run(2, "select count(*) from pg_indexes where tablename = 'u'");
    sql_.cluster().RunFor(3s);
    EXPECT_EQ(sql_.StoredRows(), 2 * kRows + std::stoul(rows) * std::stoul(indexes));
    sql_.Run(1, "drop table u");
  }
}

// SC-UNIQUE. A build's first share has 4096 rows. They are in order, so their entries are
// written at once. The last rows are in order too, or not, and repeat a value, or not.
TEST(BuildInOrderTest, FindsDuplicatesOfTheEntriesThatAreAlreadyWritten) {
  SchemaCluster sql(1);
  sql.Run(1,
          "create table t (id int primary key, a int);"
          "insert into t select i, 2 * i from generate_series(1, 4096) i");
  const auto end_with = [&sql](const char* values) {
    sql.Run(1, absl::StrCat("delete from t where id > 4096; insert into t select 4096 + n, a from"
                            " unnest(array[",
                            values, "]) with ordinality as u (a, n)"));
  };
  for (const auto& [values, change] :
       {std::pair("8192, 8193", "alter table t add unique (a) deferrable"),
        {"1, 2", "create unique index on t (a)"},
        {"9000, 4444, 3", "alter table t drop constraint t_pkey, add primary key (a)"},
        {"9000, 9000", "create unique index on t (a)"}}) {
    end_with(values);
    EXPECT_THAT(sql.Run(1, change), testing::StartsWith("23505")) << values;
  }
  end_with("9000, null, 4443, null, 1");
  EXPECT_EQ(sql.Run(1, "create unique index on t (a)"), "CREATE INDEX");
  EXPECT_EQ(sql.Run(1, "select count(*) from t where a between 4440 and 4444"), "4");
  sql.cluster().RunFor(3s);
  EXPECT_EQ(sql.StoredRows(), 2 * 4101u);
}

struct ReplyBytes final : simulated::TraceSink {
  void Line(absl::string_view) override {}
  void Departed(const simulated::Traffic& traffic) override {
    if (traffic.kind == simulated::Traffic::Kind::kReply) sum += traffic.bytes.size();
  }

  size_t sum = 0;
};

// Node 4 has no replica. Below level 3, the shards send whole rows.
TEST(BuildByColumnTest, ReadsOnlyTheColumnsOfTheIndex) {
  for (const runtime::Level level : {runtime::Level::k2, runtime::Level::k3}) {
    ReplyBytes replies;
    SchemaCluster sql(1);
    for (int node = 1; node <= CatalogCluster::kNodes; ++node)
      sql.cluster().world(node).level().Set(level);
    sql.Run(1,
            "create table t (id int primary key, a int, b int, note text); insert into t "
            "select i, i * 7 % 500, i % 2, repeat('n', 1000) from generate_series(1, 500) i");
    sql.cluster().universe().SetTrace(&replies);
    EXPECT_EQ(sql.Run(4, absl::StrCat(kOnline, "create unique index on t ((-a)) where b = 1")),
              "CREATE INDEX");
    EXPECT_EQ(replies.sum < 100'000, level == runtime::Level::k3) << replies.sum;
    EXPECT_EQ(sql.Run(1, "select id from t where -a = -21 and b = 1"), "3");
    sql.cluster().RunFor(3s);
    EXPECT_EQ(sql.StoredRows(), 750u);
  }
}

INSTANTIATE_TEST_SUITE_P(Changes, ChangeDuringBuildTest,
                         testing::Values("truncate u", "alter table u drop b",
                                         "alter table u rename b to c"));

INSTANTIATE_TEST_SUITE_P(
    Changes, OnlineBuildsTest,
    testing::Values(
        "create unique index on t (a) include (b); create index on t ((b + 1))",
        "create index on t (b) where a > 0; create index on t (b, a) where a > 0;"
        "create index on t (b) where a > 10",
        "create index on t using gin ((array[b]))",
        "alter table t add d int default 1; create index on t (a) where d > 0; alter table t drop "
        "d",
        "alter table t add r float8 default random() unique",
        "create index on t (a); alter table t alter a type bigint",
        "alter table t add unique (a) deferrable, add foreign key (id) references mirror"));

}  // namespace

}  // namespace sql
