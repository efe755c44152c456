#include "workload/sql/transactions/sql_bank.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "runtime/base/format.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/executor.h"
#include "runtime/tasks/sleep.h"
#include "runtime/tasks/task_scope.h"
#include "sql/engine/types/error.h"
#include "workload/sql/own_tables.h"
#include "workload/sql/sql_trouble.h"

namespace workload {

using runtime::Duration;
using runtime::MonotonicTime;
using runtime::Task;
using namespace std::chrono_literals;

namespace {

using Results = std::vector<SqlResult>;

constexpr Duration kBankPause = 20ms;
constexpr Duration kBetweenAudits = 50ms;
constexpr Duration kStaleness = 2s;
constexpr int kBankAmountMax = 10;

using runtime::Now;

// Parses an integer column, or a sum of type numeric. Returns -1 for NULL or invalid text.
int64_t Number(const std::optional<std::string>& text) {
  int64_t number = 0;
  if (!text || !absl::SimpleAtoi(*text, &number)) return -1;
  return number;
}

checker::EventOperation ReadOfTag(const std::string& account,
                                  const std::optional<std::string>& tag) {
  return Number(tag) == 0 ? checker::Read(account) : checker::Read(account, Number(tag));
}

constexpr OwnTable kBankAccounts{"bank_accounts",
                                 "id integer, balance bigint NOT NULL, tag bigint NOT NULL, "
                                 "PRIMARY KEY (id), CHECK ((balance >= 0))"};
constexpr OwnTable kBankLedger{"bank_transfers",
                               "number bigint, from_account integer, to_account integer, "
                               "amount bigint, PRIMARY KEY (number)"};

// Returns the statements that create the accounts' table. An account's region is its last column.
std::string CreateAccounts(const SqlBankOptions& options, bool may_split) {
  if (!options.regions.empty()) {
    std::string text =
        "CREATE TABLE bank_accounts (id integer, balance bigint NOT NULL CHECK (balance >= 0), "
        "tag bigint NOT NULL, region text, PRIMARY KEY (region, id)) PARTITION BY LIST (region);";
    for (const auto& [region, storage] : options.regions) {
      absl::StrAppend(&text, "CREATE TABLE \"bank_accounts_", region,
                      "\" PARTITION OF bank_accounts FOR VALUES IN ('", region, "') WITH (",
                      storage, ");");
    }
    return text + "CREATE INDEX ON bank_accounts (id); " + MarkOwnTable(kBankAccounts.name);
  }
  std::vector<std::string> points;
  const int64_t shards = std::min(options.shards, options.accounts);
  for (int64_t shard = 1; shard < shards && may_split; ++shard) {
    points.push_back(absl::StrCat("(", 1 + options.accounts * shard / shards, ")"));
  }
  if (points.empty()) return CreateOwnTable(kBankAccounts);
  return CreateOwnTable(kBankAccounts, "split_at = '" + absl::StrJoin(points, ", ") + "'");
}

// The accounts are dealt out to the regions in turn.
std::string InitialAccount(const SqlBankOptions& options, int id) {
  const std::string values = absl::StrCat(id, ", ", options.balance, ", 0");
  if (options.regions.empty()) return absl::StrCat("(", values, ")");
  const auto region = std::next(options.regions.begin(), id % std::ssize(options.regions));
  return absl::StrCat("(", values, ", '", region->first, "')");
}

}  // namespace

SqlBank::SqlBank(runtime::Random random, SqlConnector* connector, SqlBankOptions options)
    : random_(random), connector_(*connector), options_(options) {}

bool SqlBank::working() const { return !stopped_ && failure_.ok() && Now() < end_; }

void SqlBank::Fail(const absl::Status& why) {
  if (failure_.ok()) failure_ = why;
}

// --- Retries ---

Task<absl::Status> SqlBank::Recover(Connection* connection, absl::Status error, MonotonicTime end) {
  const bool broken = IsBroken(error);
  const bool lost = broken && *connection != nullptr;
  if (!broken && !IsPassing(error)) co_return error;
  if (broken) connection->reset();
  while (Now() < end) {
    CO_RETURN_IF_ERROR(co_await runtime::SleepFor(kBankPause));
    if (*connection != nullptr) co_return absl::OkStatus();
    absl::StatusOr<Connection> made = co_await connector_.Connect();
    if (made.ok()) {
      *connection = *std::move(made);
      if (lost) ++figures_.reconnects;
      co_return absl::OkStatus();
    }
    error = made.status();
    if (!IsBroken(error) && !IsPassing(error)) co_return error;
  }
  co_return absl::UnavailableError(
      absl::StrCat("the cluster did not answer for ", runtime::FormatDuration(options_.patience),
                   "; the last error was: ", std::string(error.message())));
}

Task<absl::Status> SqlBank::Insist(Connection* connection, Errand errand) {
  const MonotonicTime end = Now() + options_.patience;
  absl::Status done = absl::UnavailableError("there is no connection yet");
  while (true) {
    if (*connection != nullptr) done = co_await (this->*errand)(connection->get());
    if (done.ok()) co_return done;
    // End the failed transaction block before retrying.
    if (*connection != nullptr && !IsBroken(done)) {
      (co_await (*connection)->Run("ROLLBACK")).status().IgnoreError();
    }
    CO_RETURN_IF_ERROR(co_await Recover(connection, done, end));
  }
}

// --- Transfers ---

SqlBank::Transfer SqlBank::SomeTransfer() {
  Transfer transfer{.number = static_cast<int64_t>(random_.Next() >> 1),
                    .from = static_cast<int>(random_.Uniform(1, options_.accounts)),
                    .to = static_cast<int>(random_.Uniform(1, options_.accounts - 1)),
                    .amount = random_.Uniform(1, kBankAmountMax)};
  if (transfer.to >= transfer.from) ++transfer.to;
  return transfer;
}

Task<void> SqlBank::Client() {
  Connection connection;
  while (working()) {
    const MonotonicTime begin = Now();
    const Transfer transfer = SomeTransfer();
    const absl::Status done = co_await Complete(&connection, transfer);
    if (!done.ok()) co_return Fail(done);
    acknowledged_.push_back(transfer.number);
    ++figures_.transfers;
    const MonotonicTime now = Now();
    figures_.done.push_back({.at_ms = static_cast<uint32_t>((now - begin_) / 1ms),
                             .latency_us = static_cast<uint32_t>((now - begin) / 1us)});
  }
}

Task<absl::Status> SqlBank::Complete(Connection* connection, Transfer transfer) {
  const MonotonicTime end = Now() + options_.patience;
  absl::Status done = absl::UnavailableError("there is no connection yet");
  while (true) {
    if (*connection != nullptr) done = co_await Try(connection->get(), transfer);
    if (done.ok()) co_return done;
    if (sql::HasState(done, sql::sqlstate::kUniqueViolation)) {
      // An earlier attempt committed, but its reply was lost.
      ++figures_.found_done;
      co_return absl::OkStatus();
    }
    // The payer's balance was read under a lock, and was enough.
    if (absl::StrContains(done.message(), "\"bank_accounts_balance_check\""))
      co_return absl::DataLossError(done.message());
    if (IsPassing(done)) ++figures_.retries;
    CO_RETURN_IF_ERROR(co_await Recover(connection, done, end));
  }
}

Task<absl::Status> SqlBank::Try(SqlConnection* connection, Transfer transfer) {
  const int64_t process = ++processes_;
  std::vector<checker::EventOperation> answered;
  const absl::Status done = co_await Pay(connection, transfer, process, &answered);
  if (options_.history != nullptr) {
    if (done.ok()) {
      options_.history->Ok(process, std::move(answered));
    } else if (IsConflict(done)) {
      options_.history->FailAfter(process, std::move(answered));
    } else {
      options_.history->Info(process);
    }
  }
  if (done.ok()) co_return done;
  if (!IsBroken(done)) (co_await connection->Run("ROLLBACK")).status().IgnoreError();
  co_return done;
}

Task<absl::Status> SqlBank::Pay(SqlConnection* connection, Transfer transfer, int64_t process,
                                std::vector<checker::EventOperation>* answered) {
  const int64_t tag = tags_ += 2;
  const std::string from = absl::StrCat(transfer.from);
  const std::string to = absl::StrCat(transfer.to);
  if (options_.history != nullptr) {
    options_.history->Invoke(process, {checker::Read(from), checker::Read(to),
                                       checker::Write(from, tag), checker::Write(to, tag + 1)});
  }
  CO_ASSIGN_OR_RETURN(const Results seen,
                      co_await connection->Run(absl::StrCat(
                          "BEGIN; SELECT id, balance, tag FROM bank_accounts WHERE id IN (", from,
                          ", ", to, ") ORDER BY id FOR UPDATE")));
  const auto& rows = seen.back().rows;
  if (rows.size() != 2) {
    co_return absl::DataLossError(absl::StrCat("accounts ", from, " and ", to, " are ", rows.size(),
                                               " rows: an account was lost or doubled"));
  }
  const bool from_is_first = transfer.from < transfer.to;
  const auto& payer = rows[from_is_first ? 0 : 1];
  const auto& payee = rows[from_is_first ? 1 : 0];
  *answered = {ReadOfTag(from, payer[2]), ReadOfTag(to, payee[2])};
  const int64_t amount = std::min(transfer.amount, Number(payer[1]));
  const auto pay = [&](const std::string& account, int64_t change, int64_t new_tag) {
    return absl::StrCat("UPDATE bank_accounts SET balance = balance + ", change,
                        ", tag = ", new_tag, " WHERE id = ", account, "; ");
  };
  CO_RETURN_IF_ERROR(
      (co_await connection->Run(absl::StrCat(pay(from, -amount, tag), pay(to, amount, tag + 1),
                                             "INSERT INTO bank_transfers VALUES (", transfer.number,
                                             ", ", from, ", ", to, ", ", amount, "); COMMIT")))
          .status());
  answered->push_back(checker::Write(from, tag));
  answered->push_back(checker::Write(to, tag + 1));
  co_return absl::OkStatus();
}

// --- Audits ---

Task<void> SqlBank::Auditor() {
  Connection connection;
  bool stale = false;
  while (working()) {
    const Errand audit = stale ? &SqlBank::AuditThePast : &SqlBank::AuditNow;
    absl::Status right = co_await Insist(&connection, audit);
    if (right.ok() && options_.history != nullptr) {
      right = co_await Insist(&connection, &SqlBank::Browse);
    }
    if (!right.ok()) co_return Fail(right);
    // Audit the past only once the tables are older than the staleness.
    stale = is_isochron_ && !stale && Now() > opened_ + 2 * kStaleness;
    if (!(co_await runtime::SleepFor(kBetweenAudits)).ok()) co_return;
  }
}

Task<absl::Status> SqlBank::AuditNow(SqlConnection* connection) {
  co_return co_await Count(connection, /*stale=*/false);
}

Task<absl::Status> SqlBank::AuditThePast(SqlConnection* connection) {
  CO_RETURN_IF_ERROR((co_await connection->Run(
                          absl::StrCat("SET isochron.read_staleness = '", kStaleness / 1s, "s'")))
                         .status());
  if (options_.clock_error_max.has_value()) CO_RETURN_IF_ERROR(co_await CheckAge(connection));
  CO_RETURN_IF_ERROR(co_await Count(connection, /*stale=*/true));
  co_return (co_await connection->Run("RESET isochron.read_staleness")).status();
}

Task<absl::Status> SqlBank::Browse(SqlConnection* connection) {
  constexpr int kBrowsed = 3;
  std::vector<checker::EventOperation> asked;
  asked.reserve(kBrowsed);
  for (int i = 0; i < kBrowsed; ++i) {
    asked.push_back(checker::Read(absl::StrCat(random_.Uniform(1, options_.accounts))));
  }
  const int64_t process = ++processes_;
  options_.history->Invoke(process, asked);
  std::vector<checker::EventOperation> answered;
  absl::Status done = (co_await connection->Run("BEGIN ISOLATION LEVEL SERIALIZABLE")).status();
  while (done.ok() && answered.size() < asked.size()) {
    const std::string account = checker::KeyName(asked[answered.size()].key);
    const absl::StatusOr<Results> seen =
        co_await connection->Run("SELECT max(tag) FROM bank_accounts WHERE id = " + account);
    done = seen.status();
    if (seen.ok()) answered.push_back(ReadOfTag(account, seen->back().rows.at(0).at(0)));
  }
  options_.history->FailAfter(process, std::move(answered));
  if (done.ok()) done = (co_await connection->Run("ROLLBACK")).status();
  co_return done;
}

Task<absl::Status> SqlBank::Count(SqlConnection* connection, bool stale) {
  CO_ASSIGN_OR_RETURN(const Results seen,
                      co_await connection->Run("SELECT count(*), sum(balance) FROM bank_accounts"));
  const int64_t accounts = Number(seen.back().rows.at(0).at(0));
  const int64_t total = Number(seen.back().rows.at(0).at(1));
  if (accounts != options_.accounts || total != this->total()) {
    co_return absl::DataLossError(absl::StrCat(
        "a snapshot ", stale ? "of the past" : "of now", " has ", accounts, " accounts with ",
        total, " in all, and there are ", options_.accounts, " with ", this->total()));
  }
  ++(stale ? figures_.stale_audits : figures_.audits);
  co_return absl::OkStatus();
}

Task<absl::Status> SqlBank::CheckAge(SqlConnection* connection) {
  const Duration age_max = kStaleness + *options_.clock_error_max;
  const int64_t before_ms = (Now() - age_max - begin_) / 1ms;
  const auto is_older = [before_ms](const auto& done) { return done.at_ms < before_ms; };
  const auto older = std::ranges::partition_point(figures_.done, is_older) - figures_.done.begin();
  if (older == 0) co_return absl::OkStatus();
  const int64_t number = acknowledged_[static_cast<size_t>(older - 1)];
  CO_ASSIGN_OR_RETURN(const Results seen,
                      co_await connection->Run(absl::StrCat(
                          "SELECT amount FROM bank_transfers WHERE number = ", number)));
  if (!seen.back().rows.empty()) co_return absl::OkStatus();
  co_return absl::DataLossError(
      absl::StrCat("TX-STALE: a snapshot of ", runtime::FormatDuration(kStaleness),
                   " ago lacks a transfer that is older than ", runtime::FormatDuration(age_max)));
}

// --- Setup, run and final check ---

Task<absl::Status> SqlBank::Open() {
  Connection connection;
  CO_RETURN_IF_ERROR(co_await Insist(&connection, &SqlBank::MakeTables));
  opened_ = Now();
  co_return absl::OkStatus();
}

Task<absl::Status> SqlBank::MakeTables(SqlConnection* connection) {
  CO_ASSIGN_OR_RETURN(const Results version, co_await connection->Run("SELECT version()"));
  is_isochron_ = absl::StrContains(*version.back().rows.at(0).at(0), "Isochron");
  for (const OwnTable* const table : {&kBankAccounts, &kBankLedger}) {
    CO_ASSIGN_OR_RETURN(const Results found, co_await connection->Run(AskWhoseTable(*table)));
    CO_RETURN_IF_ERROR(CheckOwnTable(*table, found.back().rows));
  }
  CO_RETURN_IF_ERROR(
      (co_await connection->Run("DROP TABLE IF EXISTS bank_accounts, bank_transfers")).status());
  CO_RETURN_IF_ERROR((co_await connection->Run(CreateAccounts(options_, is_isochron_))).status());
  CO_RETURN_IF_ERROR((co_await connection->Run(CreateOwnTable(kBankLedger))).status());
  constexpr int kRowsEach = 500;
  for (int first = 1; first <= options_.accounts; first += kRowsEach) {
    std::string insert = "INSERT INTO bank_accounts VALUES ";
    for (int id = first; id < std::min(first + kRowsEach, options_.accounts + 1); ++id) {
      absl::StrAppend(&insert, id == first ? "" : ", ", InitialAccount(options_, id));
    }
    CO_RETURN_IF_ERROR((co_await connection->Run(std::move(insert))).status());
  }
  co_return absl::OkStatus();
}

Task<absl::Status> SqlBank::Work(Duration length) {
  begin_ = Now();
  end_ = begin_ + length;
  runtime::TaskScope scope(runtime::Executor::Current(), co_await runtime::CurrentCancelScope());
  for (int i = 0; i < options_.clients; ++i) scope.Spawn(Client());
  for (int i = 0; i < options_.auditors; ++i) scope.Spawn(Auditor());
  co_await scope.Join();
  co_return failure_;
}

Task<absl::Status> SqlBank::Close() {
  Connection connection;
  CO_RETURN_IF_ERROR(co_await Insist(&connection, &SqlBank::AuditNow));
  co_return co_await Insist(&connection, &SqlBank::CheckLedger);
}

Task<absl::Status> SqlBank::CheckLedger(SqlConnection* connection) {
  // Read both tables in one snapshot, because an attempt whose reply was lost may still commit.
  CO_ASSIGN_OR_RETURN(const Results seen,
                      co_await connection->Run(
                          "BEGIN READ ONLY; SELECT id, balance FROM bank_accounts; "
                          "SELECT number, from_account, to_account, amount FROM bank_transfers; "
                          "COMMIT"));
  std::vector<int64_t> balances(static_cast<size_t>(options_.accounts) + 1, options_.balance);
  std::vector<int64_t> numbers;
  const auto is_account = [this](int64_t id) { return id >= 1 && id <= options_.accounts; };
  for (const auto& row : seen.at(2).rows) {
    const int64_t from = Number(row[1]);
    const int64_t to = Number(row[2]);
    const int64_t amount = Number(row[3]);
    if (!is_account(from) || !is_account(to) || amount < 0 || amount > kBankAmountMax) {
      co_return absl::DataLossError(
          absl::StrCat("the ledger has transfer ", Number(row[0]), ", which no client has made"));
    }
    numbers.push_back(Number(row[0]));
    balances[static_cast<size_t>(from)] -= amount;
    balances[static_cast<size_t>(to)] += amount;
  }
  for (const auto& row : seen.at(1).rows) {
    const int64_t id = Number(row[0]);
    if (!is_account(id)) {
      co_return absl::DataLossError(
          absl::StrCat("there is an account ", row[0].value_or("NULL"), ", which nobody opened"));
    }
    if (const int64_t booked = balances[static_cast<size_t>(id)]; booked != Number(row[1])) {
      co_return absl::DataLossError(absl::StrCat("account ", id, " has ", row[1].value_or("NULL"),
                                                 ", and by the ledger it should have ", booked));
    }
  }
  std::sort(numbers.begin(), numbers.end());
  for (const int64_t number : acknowledged_) {
    if (std::binary_search(numbers.begin(), numbers.end(), number)) continue;
    co_return absl::DataLossError(
        absl::StrCat("transfer ", number, " was acknowledged and is not in the ledger"));
  }
  co_return absl::OkStatus();
}

}  // namespace workload
