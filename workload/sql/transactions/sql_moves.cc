#include "workload/sql/transactions/sql_moves.h"

#include <algorithm>
#include <set>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/executor.h"
#include "runtime/tasks/sleep.h"
#include "runtime/tasks/task_scope.h"
#include "sql/engine/types/error.h"
#include "workload/sql/sql_isolation.h"

namespace workload {

using runtime::Task;
using namespace std::chrono_literals;

namespace {

constexpr int kCardsOfAnAccount = 2;

constexpr char kFamilyTables[] = R"(
    CREATE TABLE IF NOT EXISTS bank_cards (
      region text, account int, card int, PRIMARY KEY (region, account, card),
      FOREIGN KEY (region, account) REFERENCES bank_accounts ON DELETE CASCADE
    ) WITH (interleave_in = 'bank_accounts');
    CREATE TABLE IF NOT EXISTS bank_payments (
      region text, account int, card int, number bigint, PRIMARY KEY (region, account, card, number)
    ) WITH (interleave_in = 'bank_cards');)";

constexpr char kPaymentIndex[] = R"(
    SET isochron.online_build_rows = 0;
    CREATE UNIQUE INDEX IF NOT EXISTS bank_receipts ON bank_payments (region, account, number)
      WITH (interleave_in = 'bank_accounts'))";

// The last query has the order of the index, so it reads the index if there is one.
constexpr char kFamilySnapshot[] = R"(
    BEGIN READ ONLY;
    SELECT region, id FROM bank_accounts;
    SELECT region, account FROM bank_cards;
    SELECT region, account, number FROM bank_payments ORDER BY region, account, card, number;
    SELECT region, account, number FROM bank_payments ORDER BY region, account, number;
    COMMIT)";

absl::Status BrokenFamily(const std::string& what) {
  return absl::DataLossError("SC-FAMILY: " + what);
}

// `accounts` and `children` have rows that start with a region and an account.
absl::Status CheckSameRegions(const SqlResult& accounts, const SqlResult& children) {
  const std::set places(accounts.rows.begin(), accounts.rows.end());
  for (const auto& row : children.rows) {
    if (places.contains({row[0], row[1]})) continue;
    return BrokenFamily(absl::StrCat("a row of account ", row[1].value_or(""), " has stayed in ",
                                     row[0].value_or("")));
  }
  return absl::OkStatus();
}

}  // namespace

Task<absl::Status> SqlMoves::Open() {
  PatientClient client(&connector_, options_.patience);
  CO_RETURN_IF_ERROR((co_await client.Run(kFamilyTables)).status());
  CO_RETURN_IF_ERROR((co_await client.Run(kPaymentIndex)).status());
  co_return (co_await client.Run(
                 absl::StrCat("INSERT INTO bank_cards SELECT region, id, generate_series(1, ",
                              kCardsOfAnAccount, ") FROM bank_accounts ON CONFLICT DO NOTHING")))
      .status();
}

Task<absl::StatusOr<uint64_t>> SqlMoves::Attempt(PatientClient* client, std::string text) {
  const std::string begin = BeginAt(SomeIsolation(SqlLevels::kMixed, &random_));
  auto results = co_await client->RunOnce("SET isochron.isolation_levels = on");
  if (results.ok()) results = co_await client->RunOnce(absl::StrCat(begin, "; ", text, "; COMMIT"));
  if (results.ok()) co_return results->at(1).changed;
  const absl::Status error = results.status();
  if (IsBroken(error)) co_return error;
  if (text.starts_with("INSERT") && sql::HasState(error, sql::sqlstate::kForeignKeyViolation)) {
    ++too_late_;
  } else if (!IsPassing(error)) {
    failure_.Update(error);
  }
  (co_await client->Run("ROLLBACK")).IgnoreError();
  co_return error;
}

Task<void> SqlMoves::RunMover() {
  PatientClient client(&connector_, options_.patience);
  while (working() && (co_await runtime::SleepFor(random_.Exponential(300ms))).ok()) {
    const auto region = static_cast<size_t>(random_.Uniform(1, std::ssize(options_.regions)) - 1);
    const int64_t first = random_.Uniform(1, options_.accounts);
    const int64_t last = first + random_.Uniform(0, 1);
    const absl::StatusOr<uint64_t> moved = co_await Attempt(
        &client, absl::StrCat("UPDATE bank_accounts SET region = '", options_.regions[region],
                              "' WHERE id BETWEEN ", first, " AND ", last, " AND region <> '",
                              options_.regions[region], "'"));
    moves_ += moved.value_or(0);
  }
}

Task<void> SqlMoves::RunPayer() {
  PatientClient client(&connector_, options_.patience);
  while (working() && (co_await runtime::SleepFor(random_.Exponential(200ms))).ok()) {
    const int64_t account = random_.Uniform(1, options_.accounts);
    const auto found =
        co_await client.Run(absl::StrCat("SELECT region FROM bank_accounts WHERE id = ", account));
    failure_.Update(found.status());
    // The bank reports an account that is lost or doubled.
    if (!found.ok() || found->front().rows.empty()) continue;
    const int64_t number = ++numbers_;
    const int64_t card = random_.Uniform(1, kCardsOfAnAccount);
    const absl::StatusOr<uint64_t> paid =
        co_await Attempt(&client, absl::StrCat("INSERT INTO bank_payments VALUES ('",
                                               found->front().rows[0][0].value_or(""), "', ",
                                               account, ", ", card, ", ", number, ")"));
    if (paid.ok()) paid_.push_back(number);
  }
}

Task<void> SqlMoves::RunIndexer() {
  PatientClient client(&connector_, options_.patience);
  while (working() && (co_await runtime::SleepFor(random_.Exponential(8s))).ok()) {
    for (const char* text : {"DROP INDEX IF EXISTS bank_receipts", kPaymentIndex}) {
      const absl::Status status = (co_await client.RunOnce(text)).status();
      if (!status.ok() && !IsBroken(status) && !IsPassing(status)) failure_.Update(status);
    }
  }
}

Task<absl::Status> SqlMoves::CheckFamilies(PatientClient* client) {
  const std::vector<int64_t> acknowledged = paid_;
  CO_ASSIGN_OR_RETURN(const std::vector<SqlResult> results, co_await client->Run(kFamilySnapshot));
  const SqlResult& cards = results.at(2);
  const SqlResult& payments = results.at(3);
  CO_RETURN_IF_ERROR(CheckSameRegions(results.at(1), cards));
  CO_RETURN_IF_ERROR(CheckSameRegions(results.at(1), payments));
  if (std::ssize(cards.rows) != int64_t{kCardsOfAnAccount} * options_.accounts) {
    co_return BrokenFamily(
        absl::StrCat(options_.accounts, " accounts have ", cards.rows.size(), " cards"));
  }
  if (!std::ranges::is_permutation(payments.rows, results.at(4).rows))
    co_return BrokenFamily("the index of the payments differs from their table");
  std::multiset<std::string> numbers;
  for (const auto& row : payments.rows) numbers.insert(row[2].value_or(""));
  for (const int64_t number : acknowledged) {
    const size_t copies = numbers.count(absl::StrCat(number));
    if (copies == 1) continue;
    co_return BrokenFamily(absl::StrCat("payment ", number, " exists ", copies, " times"));
  }
  co_return absl::OkStatus();
}

Task<void> SqlMoves::RunAuditor() {
  PatientClient client(&connector_, options_.patience);
  while (working() && (co_await runtime::SleepFor(random_.Exponential(1s))).ok()) {
    failure_.Update(co_await CheckFamilies(&client));
  }
}

Task<absl::Status> SqlMoves::Work() {
  runtime::TaskScope scope(runtime::Executor::Current(), co_await runtime::CurrentCancelScope());
  for (int i = 0; i < options_.payers; ++i) scope.Spawn(RunPayer());
  scope.Spawn(RunMover());
  scope.Spawn(RunIndexer());
  scope.Spawn(RunAuditor());
  co_await scope.Join();
  co_return failure_;
}

Task<absl::Status> SqlMoves::Close() {
  PatientClient client(&connector_, options_.patience);
  co_return co_await CheckFamilies(&client);
}

}  // namespace workload
