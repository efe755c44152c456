// Tests the recorded libraries of indexes. A process has only one version of each library, so the
// tests change the records instead.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "runtime/base/status_macros.h"
#include "runtime/levels/cluster_level.h"
#include "sql/engine/catalog/features.h"
#include "sql/engine/expression/library_versions.h"
#include "sql/engine/migration/commits.h"
#include "sql/engine/migration/transaction_catalog.h"
#include "sql/engine/types/text/collation.h"
#include "tests/sql/migration/schema_cluster.h"

namespace sql {
namespace {

using TableEdit = std::function<void(Table*)>;

runtime::Task<absl::Status> CommitTableEdit(std::string name, TableEdit edit,
                                            TransactionCatalog* catalog,
                                            txn::Transaction* transaction) {
  CO_RETURN_IF_ERROR(co_await catalog->Refresh());
  const auto table = std::make_shared<Table>(*catalog->committed()->FindTable("", name));
  edit(table.get());
  CatalogChanges changes = {{table->id, table}};
  if (const Table* const parent = catalog->committed()->ParentOf(*table))
    changes[parent->id] = CopyObject(*parent);
  catalog->Change(changes);
  co_return (co_await catalog->PrepareCommit(transaction)).status();
}

// From now on the first column makes other keys than the stored ones, as with another ICU.
void ChangeSortKeys(Table* table) {
  CollationSpec spec = table->columns[0].type.collation->spec();
  spec.locale = "de-u-ks-level1";
  spec.version.clear();
  table->columns[0].type.collation = Collation::Of(spec);
}

void ChangeFingerprints(Table* table) {
  for (Index& index : table->indexes) {
    for (KeyLibrary& library : index.libraries) ++library.fingerprint;
  }
}

void ForgetLibraries(Table* table) {
  for (Index& index : table->indexes) index.libraries.clear();
}

class KeyLibrariesTest : public testing::Test {
 protected:
  static constexpr char kUsers[] =
      "create table users (mail text collate \"de-x-icu\" primary key, n int unique);"
      "insert into users values ('ann@example.com', 1), ('Bob@example.com', 2);";

  std::string Run(const std::string& text) { return sql_.Run(2, text); }
  void Succeed(const std::string& text) { EXPECT_EQ(Run(text + "; select 'ok'"), "ok") << text; }
  void ExpectRefused(const std::string& text) {
    EXPECT_THAT(Run(text), testing::StartsWith("55000 index \"")) << text;
  }
  void Edit(const std::string& table, const TableEdit& edit) {
    const ChangeBody body = std::bind_front(CommitTableEdit, table, edit);
    EXPECT_EQ(sql_.cluster().Await(
                  1, RunChangeExactlyOnce(sql_.nodes().gateway(1), sql_.nodes().catalog(1), body)),
              absl::OkStatus());
  }
  Table Stored(const std::string& table) {
    return *sql_.nodes().Must(1, sql_.nodes().catalog(1)->Newest()).catalog->FindTable("", table);
  }
  void SetLevel(runtime::Level level) {
    for (int node = 1; node <= CatalogCluster::kNodes; ++node)
      sql_.cluster().world(node).level().Set(level);
  }
  void AwaitSweep() { sql_.cluster().RunFor(std::chrono::seconds(35)); }

  SchemaCluster sql_{1};
};

TEST_F(KeyLibrariesTest, RecordsWhatEachIndexDependsOn) {
  Succeed(
      "create extension citext; create extension pg_trgm;"
      "create table t (s text, de text collate \"de-x-icu\", c citext, at timestamptz, r "
      "int4range);"
      "create function inner_day(timestamptz) returns date immutable"
      "  return ($1 at time zone 'Asia/Tokyo')::date;"
      "create function day(at timestamp with time zone) returns date immutable language plpgsql"
      "  as 'begin return inner_day(at); end'");
  const std::string cases = "the C library's case tables";
  const std::string letters = cases + ", the C library's character classes";
  const std::vector<std::pair<std::string, std::string>> expected = {
      {"(s, lower(r), substring(s, 2)) include (de) where de = 'x'", ""},
      {"(de)", "ICU's locale \"de\""},
      {"(at) where de < 'm'", "ICU's locale \"de\""},
      {"(c)", "ICU's Unicode tables"},
      {"(normalize(s))", "ICU's Unicode tables"},
      {"(lower(s))", cases},
      {"(at) where s ~ '^\\w'", letters},
      {"using gin (s gin_trgm_ops)", letters},
      {"using gin (to_tsvector('german', s))", letters + ", Snowball's stemmer \"german\""},
      {"((at at time zone 'UTC'))", ""},
      {"((at at time zone 'europe/berlin'))", "the time zone \"Europe/Berlin\""},
      {"((at at time zone s))", "the time zone data"},
      {"(day(at))", "the time zone \"Asia/Tokyo\""}};
  for (const auto& [definition, libraries] : expected) {
    Succeed("create index on t " + definition);
    const Table table = Stored("t");
    std::vector<std::string> names;
    for (const KeyLibrary& library : table.indexes.back().libraries)
      names.push_back(DescribeLibrary(library));
    EXPECT_EQ(absl::StrJoin(names, ", "), libraries) << definition;
  }
}

TEST(LibraryVersionsTest, FingerprintsFollowTheResults) {
  using enum KeyLibrary::Kind;
  // ICU reports one version for these two.
  EXPECT_NE(CurrentFingerprint(kCollation, "en"),
            CurrentFingerprint(kCollation, "en-u-ka-shifted"));
  EXPECT_EQ(CurrentFingerprint(kCollation, "en"), CurrentFingerprint(kCollation, "en-US"));
  EXPECT_NE(CurrentFingerprint(kStemmer, "english"), CurrentFingerprint(kStemmer, "porter"));
  EXPECT_NE(CurrentFingerprint(kTimeZone, "Europe/Berlin"),
            CurrentFingerprint(kTimeZone, "Europe/Vienna"));
  EXPECT_EQ(CurrentFingerprint(kTimeZone, "MSK"), CurrentFingerprint(kTimeZone, "Europe/Moscow"));
}

class OutdatedPrimaryKeyTest : public KeyLibrariesTest,
                               public testing::WithParamInterface<const char*> {};

TEST_P(OutdatedPrimaryKeyTest, IsOnlyScannedUntilItIsRebuilt) {
  Succeed(absl::StrCat(kUsers, "create table posts (author text references users);",
                       "create table loose (author text); insert into loose values ('x')"));
  Edit("users", ChangeSortKeys);
  Edit("users", ChangeFingerprints);
  const std::string reads =
      "select n from users where mail = 'ann@example.com' union all "
      "select length(mail) from users where n = 2";
  EXPECT_EQ(Run(reads), "1; 15");
  for (const char* const text :
       {"insert into users values ('ann@example.com', 3)", "delete from users",
        "insert into users values ('ann@example.com', 3) on conflict do nothing",
        "update users set n = 5 where n = 1", "select from users for update skip locked",
        "insert into posts values ('ann@example.com')", "create index on users (n)",
        "alter table loose add foreign key (author) references users"}) {
    ExpectRefused(text);
  }
  EXPECT_THAT(Run(GetParam()), testing::Not(testing::ContainsRegex("^[0-9]")));
  EXPECT_EQ(Run(reads), "1; 15");
  EXPECT_THAT(Run("insert into users values ('ann@example.com', 3)"), testing::StartsWith("23505"));
  EXPECT_EQ(Run("insert into posts values ('ann@example.com')"), "(1)");
  EXPECT_EQ(Run("delete from users where n = 2; select count(*) from users"), "1");
}

INSTANTIATE_TEST_SUITE_P(Cures, OutdatedPrimaryKeyTest,
                         testing::Values("reindex index users_pkey", "reindex index users_n_key",
                                         "set isochron.online_build_rows = 0; reindex table users",
                                         "reindex database isochron",
                                         "alter collation \"de-x-icu\" refresh version",
                                         "alter database isochron refresh collation version"));

TEST_F(KeyLibrariesTest, AnOutdatedSecondaryIndexIsRebuiltAlone) {
  Succeed(
      "create table t (id int primary key, s text); create index i on t (lower(s));"
      "insert into t values (1, 'Ä')");
  const IndexId primary = Stored("t").primary().id;
  Edit("t", ChangeFingerprints);
  const std::string plan = "explain select id from t where lower(s) = 'ä'";
  EXPECT_THAT(Run(plan), testing::HasSubstr("Seq Scan"));
  EXPECT_THAT(Run("insert into t values (2, 'b')"),
              testing::StartsWith("55000 index \"i\" was built with another version of the C "
                                  "library's case tables / Its fingerprint is "));
  EXPECT_EQ(
      Run("reindex (verbose) table t"),
      "index \"t_pkey\" holds the rows and is up to date; index \"i\" was reindexed; REINDEX");
  EXPECT_THAT(Run(plan), testing::HasSubstr("using i"));
  EXPECT_EQ(Run("reindex (verbose) index t_pkey"),
            "index \"t_pkey\" holds the rows and is up to date; REINDEX");
  EXPECT_EQ(Stored("t").primary().id, primary);
}

TEST_F(KeyLibrariesTest, AnOutdatedPartitionStopsTheWritersThatReferenceIt) {
  Succeed(
      "create table p (k text collate \"de-x-icu\" primary key) partition by list (k);"
      "create table leaf partition of p default; insert into p values ('a');"
      "create table child (k text references p)");
  Edit("leaf", ChangeFingerprints);
  ExpectRefused("insert into p values ('b')");
  ExpectRefused("insert into child values ('a')");
  Succeed("reindex index p_pkey; insert into child values ('a')");
}

TEST_F(KeyLibrariesTest, InterleavedRowsMoveWithTheirParent) {
  Succeed(absl::StrCat(
      kUsers,
      "create function twice(int) returns int immutable return 2 * $1;"
      "create table notes (mail text collate \"de-x-icu\", id int check (twice(id) < 3),"
      "  kept int generated always as (twice(id)) stored, primary key (mail, id))"
      "  with (interleave_in = 'users');"
      "create index i on notes (mail, kept) with (interleave_in = 'users');"
      "insert into notes values ('ann@example.com', 1);"
      "create or replace function twice(int) returns int immutable return 3 * $1"));
  for (const char* const table : {"users", "notes"}) {
    Edit(table, ChangeSortKeys);
    Edit(table, ChangeFingerprints);
  }
  Succeed("reindex index i");
  Succeed("reindex index i; reindex table notes");
  EXPECT_EQ(Run("select n, kept from users join notes using (mail) where mail = 'ann@example.com'"),
            "1 2");
  sql_.cluster().RunFor(std::chrono::seconds(3));
  EXPECT_EQ(sql_.StoredRows(), 6u);
}

TEST_F(KeyLibrariesTest, ReindexRefreshesTheColumnsOfAllPartitions) {
  Succeed(
      "create collation aged (provider = icu, locale = 'de', version = '1.0');"
      "create table p (id int primary key, s text collate aged) partition by hash (id);"
      "create table p0 partition of p for values with (modulus 2, remainder 0);"
      "create table p1 partition of p for values with (modulus 2, remainder 1);"
      "create index on p (s)");
  ExpectRefused("insert into p values (1, 'a')");
  Succeed("reindex table p0; insert into p select generate_series(1, 9), 'a'");
}

TEST_F(KeyLibrariesTest, OlderIndexesWorkAndGetTheirRecordWithTheLevel) {
  SetLevel(runtime::Level::k2);
  Succeed(absl::StrCat(kUsers, "create index on users (lower(mail collate \"C\"))"));
  Succeed("reindex table users");
  AwaitSweep();
  EXPECT_THAT(Stored("users").primary().libraries, testing::IsEmpty());
  SetLevel(runtime::feature::kKeyLibraries.level);
  AwaitSweep();
  const Table table = Stored("users");
  EXPECT_THAT(table.primary().libraries, testing::SizeIs(1));
  EXPECT_THAT(table.indexes.back().libraries, testing::SizeIs(1));
  Succeed("insert into users values ('eve@example.com', 3)");
}

TEST_F(KeyLibrariesTest, AnOlderIndexWithOtherKeysIsFoundOutdated) {
  Succeed(kUsers);
  Edit("users", [](Table* table) {
    ChangeSortKeys(table);
    ForgetLibraries(table);
  });
  AwaitSweep();
  ExpectRefused("insert into users values ('ann@example.com', 3)");
  Succeed("reindex table users");
  EXPECT_EQ(Run("select n from users where mail = 'ann@example.com'"), "1");
}

TEST_F(KeyLibrariesTest, AnOlderIndexIsOutdatedEverywhereIfTheNodesDiffer) {
  SetLevel(runtime::Level::k2);
  Succeed("create table t (s text); create index i on t (lower(s))");
  AwaitSweep();
  SetLevel(runtime::feature::kKeyLibraries.level);
  // A node with other case tables is the first to record them.
  const uint32_t other = CurrentFingerprint(KeyLibrary::Kind::kCase, "") + 1;
  Edit("t", [other](Table* table) {
    table->indexes.back().libraries = {{KeyLibrary::Kind::kCase, "", other}};
  });
  AwaitSweep();
  EXPECT_EQ(Stored("t").indexes.back().libraries.at(0).fingerprint, 0u);
  Succeed("reindex index i; insert into t values ('a')");
  // The record of a build is no assumption, so the nodes that it fits keep the index.
  AwaitSweep();
  Edit("t", ChangeFingerprints);
  AwaitSweep();
  EXPECT_EQ(Stored("t").indexes.back().libraries.at(0).fingerprint, other);
}

TEST_F(KeyLibrariesTest, ReindexFindsTheDuplicatesThatOtherKeysHaveLetIn) {
  SetLevel(runtime::Level::k2);
  Succeed(kUsers);
  Edit("users", ChangeSortKeys);
  Succeed("insert into users values ('ann@example.com', 3)");
  for (const char* const rows : {"0", "1000"}) {
    EXPECT_EQ(Run(absl::StrCat("set isochron.online_build_rows = ", rows, "; reindex table users")),
              "23505 could not create unique index \"users_pkey\" / "
              "Key (mail)=(ann@example.com) is duplicated.");
  }
  Succeed("alter table users drop constraint users_pkey; delete from users where n = 3");
  Succeed("alter table users add primary key (mail)");
}

}  // namespace
}  // namespace sql
