// Tests when tables are counted and which sizes the planner sees.
#include "sql/engine/frame/shared/counted_tables.h"

#include <gtest/gtest.h>

#include <optional>
#include <utility>
#include <vector>

#include "sql/engine/frame/shared/loop_shared.h"
#include "tests/sql/session/sql_cluster.h"

namespace sql {
namespace {

using runtime::Task;
using namespace std::chrono_literals;

// Reports the same row count for every table.
class SameForAll final : public RowCounter {
 public:
  Task<absl::StatusOr<std::vector<uint64_t>>> Count(std::vector<txn::KeyRange> ranges) override {
    ++counts;
    co_return std::vector<uint64_t>(ranges.size(), rows);
  }

  uint64_t rows = 0;
  int counts = 0;
};

class CountedTablesTest : public testing::Test {
 protected:
  CountedTablesTest() {
    cluster_.Run("ada", "CREATE TABLE notes (id int PRIMARY KEY)");
    Do(Begin(this));
  }

  // Returns the table size that the planner would use.
  std::optional<double> Rows() {
    std::optional<double> rows;
    Do(Ask(this, &rows));
    return rows;
  }
  void Wait(runtime::Duration length) { cluster_.cluster().RunFor(length); }

  SameForAll counter_;
  uint64_t version_ = 0;  // CountedTables::version() at the last call of Rows().

 private:
  void Do(Task<bool> task) { ASSERT_TRUE(cluster_.cluster().Await(1, std::move(task))); }

  static Task<bool> Begin(CountedTablesTest* test) {
    Database* const database = test->cluster_.database(1);
    test->notes_ = (*co_await database->NewestCatalog())->FindTable("", "notes")->id;
    test->tables_ = &database->core().sizes();
    co_return true;
  }
  static Task<bool> Ask(CountedTablesTest* test, std::optional<double>* rows) {
    *rows = test->tables_->RowsOf(test->notes_);
    test->version_ = test->tables_->version();
    co_return true;
  }

  SqlCluster cluster_{1, {}, &counter_};
  TableId notes_;
  CountedTables* tables_ = nullptr;
};

TEST_F(CountedTablesTest, ATableIsCountedOnDemand) {
  counter_.rows = 300;
  Wait(60s);
  EXPECT_EQ(counter_.counts, 0);
  EXPECT_EQ(Rows(), std::nullopt);
  const uint64_t version = version_;
  Wait(1s);
  EXPECT_EQ(Rows(), 300);
  EXPECT_NE(version_, version);
}

TEST_F(CountedTablesTest, ASizeStaysUntilItHasDoubled) {
  counter_.rows = 300;
  Rows();
  Wait(1s);
  EXPECT_EQ(Rows(), 300);
  const uint64_t version = version_;
  counter_.rows = 590;
  Wait(10s);
  EXPECT_EQ(Rows(), 300);
  EXPECT_EQ(version_, version);
  counter_.rows = 610;
  Wait(10s);
  EXPECT_EQ(Rows(), 610);
  EXPECT_NE(version_, version);
}

TEST_F(CountedTablesTest, NothingIsCountedWhileNothingIsPlanned) {
  Rows();
  Wait(60s);
  const int counts = counter_.counts;
  Wait(60s);
  EXPECT_EQ(counter_.counts, counts);
}

}  // namespace
}  // namespace sql
