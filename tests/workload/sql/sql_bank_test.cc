// Tests how SqlBank handles a server's replies.
#include "workload/sql/transactions/sql_bank.h"

#include <gtest/gtest.h>

#include <memory>
#include <utility>

#include "absl/strings/match.h"
#include "runtime/tasks/task_scope.h"
#include "sql/engine/types/error.h"
#include "tests/runtime/inline_executor.h"

namespace workload {
namespace {

using runtime::Task;
using namespace std::chrono_literals;

// A fake server with two unchanging accounts. It cancels the first read of the ledger.
struct Teller {
  bool cancelled = false;
  bool failed = false;  // True in a failed transaction block, until ROLLBACK.

  absl::StatusOr<std::vector<SqlResult>> Answer(const std::string& text) {
    if (text == "ROLLBACK") failed = false;
    if (failed) return sql::SqlError(sql::sqlstate::kFailedTransaction, "is aborted");
    if (absl::StartsWith(text, "BEGIN") && !std::exchange(cancelled, true)) {
      failed = true;
      return sql::SqlError(sql::sqlstate::kQueryCancelled, "canceled");
    }
    const SqlResult accounts{.rows = {{"1", "1000"}, {"2", "1000"}}};
    if (absl::StartsWith(text, "BEGIN")) return std::vector<SqlResult>{{}, accounts, {}, {}};
    if (absl::StrContains(text, "to_regclass")) return std::vector<SqlResult>(1);
    if (absl::StrContains(text, "version")) return std::vector<SqlResult>{{.rows = {{"Another"}}}};
    return std::vector<SqlResult>{{.rows = {{"2", "2000"}}}};
  }
};

class Line final : public SqlConnection {
 public:
  explicit Line(Teller* teller) : teller_(*teller) {}
  Task<absl::StatusOr<std::vector<SqlResult>>> Run(std::string text) override {
    co_return teller_.Answer(text);
  }

 private:
  Teller& teller_;
};

class Branch final : public SqlConnector {
 public:
  Task<absl::StatusOr<std::unique_ptr<SqlConnection>>> Connect() override {
    co_return std::make_unique<Line>(&teller_);
  }

 private:
  Teller teller_;
};

Task<void> Audit(SqlBank* bank, absl::Status* found) {
  *found = co_await bank->Open();
  if (found->ok()) *found = co_await bank->Close();
}

TEST(SqlBankTest, ACancelledAuditIsRetried) {
  runtime::InlineExecutor executor;
  executor.Do([&] {
    Branch branch;
    SqlBank bank(runtime::Random(1), &branch, {.accounts = 2});
    absl::Status found = absl::UnknownError("no end");
    runtime::TaskScope scope(executor);
    scope.Spawn(Audit(&bank, &found));
    executor.RunFor(70s);
    EXPECT_EQ(found, absl::OkStatus());
  });
}

}  // namespace
}  // namespace workload
