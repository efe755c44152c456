// Texts that differ in their literals share a tree and a plan, unless a value decides the plan.
// logic_test.cc compares their results with those of the texts.
#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/substitute.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/frame/bound_statement.h"
#include "sql/engine/frame/shared/loop_shared.h"
#include "sql/engine/plan/explain/explain.h"
#include "sql/engine/types/error.h"
#include "tests/sql/session/sql_cluster.h"
#include "workload/sql/tpcc/population.h"
#include "workload/sql/tpcc/terminal.h"

namespace sql {
namespace {

// Sends parameters as strings in the text.
class TextConnection final : public workload::SqlConnection {
 public:
  explicit TextConnection(Database* database) : session_(database, {.user = "a"}) {}

  runtime::Task<absl::StatusOr<std::vector<workload::SqlResult>>> Run(std::string text) override {
    co_await client_.Run(std::move(text));
    CO_RETURN_IF_ERROR(client_.status());
    std::vector<workload::SqlResult> results;
    for (const Client::Result& given : client_.results()) {
      workload::SqlResult& result = results.emplace_back();
      for (const std::string& row : given.rows)
        result.rows.push_back({row.substr(0, row.find('|'))});
      result.changed = given.tag.ends_with(" 0") ? 0 : 1;
    }
    co_return results;
  }

 private:
  Session session_;
  Client client_{&session_};
};

class TextConnector final : public workload::SqlConnector {
 public:
  explicit TextConnector(Database* database) : database_(database) {}
  runtime::Task<absl::StatusOr<std::unique_ptr<workload::SqlConnection>>> Connect() override {
    co_return std::make_unique<TextConnection>(database_);
  }

 private:
  Database* const database_;
};

constexpr workload::tpcc::Size kSmallTpcc{.warehouses = 1, .items = 100, .customers = 12};

// Each round has one transaction of each kind, and four more payments.
runtime::Task<absl::Status> RunTpccRounds(Database* database, uint64_t seed, int rounds) {
  using enum workload::tpcc::Kind;
  TextConnection connection(database);
  workload::tpcc::Terminal terminal(&connection, kSmallTpcc, /*warehouse=*/1, seed);
  for (int round = 0; round < rounds; ++round) {
    for (const auto kind : {kNewOrder, kPayment, kPayment, kPayment, kPayment, kPayment,
                            kOrderStatus, kDelivery, kStockLevel}) {
      CO_RETURN_IF_ERROR((co_await terminal.Run(kind)).status());
    }
  }
  co_return absl::OkStatus();
}

class Templates : public testing::Test {
 protected:
  void SetUp() override {
    Run(R"(CREATE TABLE t (id int PRIMARY KEY, n int, s varchar(5), d numeric(6, 2),
                           at timestamptz);
           INSERT INTO t SELECT i, CASE WHEN i <= 900 THEN 0 ELSE i END, 'v' || i
           FROM generate_series(1, 1000) i)");
  }

  std::string Run(const std::string& text) {
    Client& client = cluster_.Run("a", text);
    EXPECT_EQ(client.status(), absl::OkStatus()) << text;
    return absl::StrJoin(client.TakeRows(), " ");
  }
  StatementCache& cache() { return cluster_.database(1)->core().statements(); }
  uint64_t Work() { return cache().counts().parses + cache().counts().checks; }

  // Whether `form` runs with a new value for its $0 without being parsed, planned or checked.
  bool SharesPlan(absl::string_view form) {
    for (const int value : {11, 12, 13}) Run(absl::Substitute(form, value));
    const uint64_t before = Work();
    Run(absl::Substitute(form, 14));
    return Work() == before;
  }

  // Returns the plan that the text gets from its template, which must exist.
  runtime::Task<std::string> SharedPlan(std::string text) {
    LoopShared& loop = cluster_.database(1)->core();
    const ClientText read = cache().Read(text).value();
    if (read.written == nullptr) co_return "no template";
    const auto catalog = (co_await cluster_.database(1)->NewestCatalog()).value();
    const BoundStatement query = BoundStatement::Of(read.parsed->front(), read.written);
    Row values;
    const PlannedPtr plan = query
                                .Plan(catalog->WithScope({.search_path = {"public"}}),
                                      &loop.sizes(), Isolation::kSerializable, nullptr, &values)
                                .value();
    co_return absl::StrJoin(Explain(*plan, nullptr, {.parameters = &values}), "\n");
  }
  // Whether the plan for the last value has `word`, after the other values were planned.
  bool PlanHas(absl::string_view form, const std::vector<std::string>& values, const char* word) {
    std::string plan;
    for (const std::string& value : values)
      plan = *cluster_.cluster().Await(1, SharedPlan(absl::Substitute(form, value)));
    EXPECT_NE(plan, "no template") << form;
    return absl::StrContains(plan, word);
  }

  SqlCluster cluster_;
};

TEST_F(Templates, ServeAllKindsOfLiterals) {
  for (const char* form :
       {"SELECT s FROM t WHERE id = $0", "SELECT s FROM t WHERE id = '$0'",
        "SELECT id FROM t WHERE s = 'v$0' ORDER BY 1 LIMIT 3",
        "SELECT id FROM t WHERE id IN ($0, -$0, 5000000000$0) AND d <> $0.5",
        "SELECT id FROM t LIMIT $0", "SELECT id FROM t WHERE s LIKE 'v$0%' LIMIT 5 OFFSET $0",
        "SELECT id FROM t WHERE $0 = 0 OR id = $0",
        "SELECT sum(n) FROM t WHERE id BETWEEN $0 AND $0 + 99",
        "SELECT date '2020-01-$0' + interval '$0 hours', '$0'::numeric(5, 1), ARRAY[$0, 1]",
        "SELECT n % 7, count(*) FROM t WHERE id < $0 GROUP BY n % 7",
        "SELECT a.s FROM t a JOIN t b ON b.id = a.n WHERE a.id = $0",
        "UPDATE t SET d = d + -$0.25, s = 'w$0', at = '2020-01-$0 10:00' WHERE id = $0",
        "INSERT INTO t VALUES (20$0, $0, '$0', '$0.555', 'now'), (30$0, -$0, '', $0, NULL)",
        "INSERT INTO t VALUES (40$0) ON CONFLICT (id) DO UPDATE SET n = $0",
        "WITH gone AS (DELETE FROM t WHERE id = 40$0 RETURNING id) SELECT id + $0 FROM gone"}) {
    EXPECT_TRUE(SharesPlan(form)) << form;
  }
}

TEST_F(Templates, ArePlannedAnewForAValueThatThePlannerHasRead) {
  for (const char* form : {"SELECT 'a'::varchar($0)", "SELECT id FROM t WHERE id = ANY ('{$0}')"}) {
    EXPECT_FALSE(SharesPlan(form)) << form;
  }
  EXPECT_EQ(Run("SELECT id FROM t WHERE id = ANY ('{15}')"), "15");
}

TEST_F(Templates, PinLiteralsWithTooManyPairsToCompare) {
  const auto with_sums = [](int count) {
    std::string form = "SELECT ";
    for (int i = 0; i < count; ++i) absl::StrAppend(&form, "sum(n + ", 100 + i, "), ");
    return form + "sum(n + $0) FROM t WHERE id = 1";
  };
  EXPECT_TRUE(SharesPlan(with_sums(10)));
  EXPECT_FALSE(SharesPlan(with_sums(150)));
}

TEST_F(Templates, UseTheIndexesThatTheTextWouldUse) {
  Run(R"(CREATE INDEX high ON t (s) WHERE n > 950; CREATE INDEX shifted ON t ((id + 7));
         CREATE INDEX by_s ON t (s) WHERE d IS NULL)");
  const char* const partial = "SELECT id FROM t WHERE s = 'x' AND n > $0";
  EXPECT_TRUE(PlanHas(partial, {"1", "2", "960"}, "high"));
  EXPECT_FALSE(PlanHas(partial, {"940"}, "high"));
  const char* const expression = "SELECT s FROM t WHERE id + $0 = 50";
  EXPECT_TRUE(PlanHas(expression, {"1", "2", "7"}, "shifted"));
  EXPECT_FALSE(PlanHas(expression, {"8"}, "shifted"));
  const char* const prefix = "SELECT n FROM t WHERE s LIKE '$0' AND d IS NULL";
  EXPECT_TRUE(PlanHas(prefix, {"%1", "%2", "v12%"}, "prefix_end"));
  EXPECT_FALSE(PlanHas(prefix, {"%3"}, "prefix_end"));
  // A partial index pins only the values that are compared with its own.
  EXPECT_TRUE(SharesPlan("SELECT id FROM t WHERE s = 'v$0' AND n > 960"));
}

TEST_F(Templates, HaveAPlanForRareValuesAndOneForCommonOnes) {
  Run("CREATE INDEX by_n ON t (n)");
  Run("ANALYZE t");
  const char* const form = "SELECT s FROM t WHERE n = '$0'";
  EXPECT_FALSE(PlanHas(form, {"901", "902", "0"}, "by_n"));
  EXPECT_TRUE(PlanHas(form, {"903"}, "by_n"));
}

TEST_F(Templates, PrunePartitions) {
  Run(R"(CREATE TABLE p (id int PRIMARY KEY) PARTITION BY RANGE (id);
         CREATE TABLE p_low PARTITION OF p FOR VALUES FROM (0) TO (13);
         CREATE TABLE p_high PARTITION OF p FOR VALUES FROM (13) TO (99);
         CREATE TABLE q (id int) PARTITION BY LIST ((id % 2));
         CREATE TABLE q_even PARTITION OF q FOR VALUES IN (0);
         CREATE TABLE q_odd PARTITION OF q FOR VALUES IN (1))");
  EXPECT_TRUE(SharesPlan("SELECT id FROM p WHERE id = $0"));
  EXPECT_FALSE(PlanHas("SELECT * FROM p WHERE id = $0", {"1", "2", "50"}, "p_low"));
  EXPECT_FALSE(PlanHas("SELECT * FROM q WHERE id % 2 = $0", {"5", "0", "1"}, "q_even"));
  EXPECT_TRUE(PlanHas("SELECT * FROM q WHERE id % 2 = $0", {"0"}, "q_even"));
}

TEST_F(Templates, ReportTheErrorsOfTheText) {
  const auto error_of = [this](const std::string& text) {
    const ErrorReport report = ReportOf(cluster_.Run("a", text).status());
    return absl::StrCat(report.sqlstate, " ", report.message, " at ", report.position);
  };
  const std::vector<std::pair<const char*, const char*>> cases = {
      {"SELECT $0, n FROM t WHERE id = '$1' AND false", "x"},
      {"SELECT $0, '$1'::smallint WHERE false", "99999"},
      {"SELECT $0, 1 / $1 WHERE 1 / $1 = 1", "0"},
      {"SELECT $0 + n, 1 / ($1 - id) FROM t WHERE id = 0 + 5", "5"},
      {"SELECT $0, missing + $1 FROM t", "3"},
      {"SELECT $0, n + 1 FROM t GROUP BY n + $1", "2"},
      {"SELECT $0, '$1'::regclass", "nowhere"},
      {"UPDATE t SET n = $0, s = '$1' WHERE id = 0", "too long"}};
  for (const auto& [form, bad] : cases) {
    const std::string text = absl::Substitute(form, 123456, bad);
    // A second statement keeps the text from its template.
    const std::string expected = error_of(text + "; SELECT");
    ASSERT_FALSE(cluster_.client("a")->status().ok()) << text;
    for (const int other : {1, 2, 3}) cluster_.Run("a", absl::Substitute(form, other, 1));
    EXPECT_EQ(error_of(text), expected) << text;
  }
}

TEST_F(Templates, LeaveTheClientsTextToThoseWhoShowIt) {
  for (const int value : {1, 22, 333}) {
    const std::string text = absl::StrCat("SELECT current_query(), ", value);
    EXPECT_EQ(Run(text), absl::StrCat(text, "|", value));
  }
}

TEST_F(Templates, KeepATextOnlyWhenItComesAgain) {
  const std::string regular = "SELECT count(*) FROM t WHERE false";
  Run(regular);
  EXPECT_EQ(cache().Find(regular), nullptr);
  Run(regular);
  for (int i = 0; i < 1100; ++i) ASSERT_TRUE(cache().Read(absl::StrCat("SELECT 1 AS c", i)).ok());
  EXPECT_NE(cache().Find(regular), nullptr);
}

TEST_F(Templates, KeepTextsThatNeedMorePlansThanATemplateHolds) {
  const auto run_all = [this] {
    for (int id = 1; id <= 20; ++id)
      Run(absl::StrCat("SELECT n FROM t WHERE id = ANY ('{", id, "}')"));
  };
  for (int round = 0; round < 3; ++round) run_all();
  const uint64_t before = Work();
  run_all();
  EXPECT_EQ(Work(), before);
}

TEST_F(Templates, LeaveTpccNothingToParseOrPlan) {
  Database* const database = cluster_.database(1);
  TextConnector connector(database);
  const auto await = [this](runtime::Task<absl::Status> task) {
    return cluster_.cluster().Await(1, std::move(task)).value();
  };
  ASSERT_EQ(await(workload::tpcc::Load(&connector, kSmallTpcc, /*seed=*/1)), absl::OkStatus());
  ASSERT_EQ(await(RunTpccRounds(database, /*seed=*/2, /*rounds=*/40)), absl::OkStatus());
  const StatementCache::Counts before = cache().counts();
  ASSERT_EQ(await(RunTpccRounds(database, /*seed=*/3, /*rounds=*/5)), absl::OkStatus());
  EXPECT_EQ(cache().counts().parses, before.parses);
  EXPECT_EQ(cache().counts().checks, before.checks);
}

}  // namespace
}  // namespace sql
