#include "workload/sql/transactions/sql_addresses.h"

#include <cstddef>
#include <iterator>
#include <optional>

#include "absl/strings/str_cat.h"
#include "absl/strings/substitute.h"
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

// The addresses are numbered from 1, and the settled ones come first.
constexpr int64_t kSettledAddresses = 2;
constexpr int64_t kAllAddresses = 4;
// No round trip between two of the built-in regions is this short.
constexpr runtime::Duration kLookupAtHomeMax = 30ms;

// In these statements, $0 is an address, $1 a region, and $2 a new id.
constexpr char kInsertMember[] = "INSERT INTO members VALUES ('$1', $2, $0, 0)";
constexpr char kOrVisitMember[] =
    " ON CONFLICT (address) DO UPDATE SET visits = members.visits + 1";
constexpr char kMoveMember[] = "UPDATE members SET region = '$1' WHERE address = $0";

absl::Status BrokenAddress(const std::string& what) {
  return absl::DataLossError("SC-ACROSS: " + what);
}

// `scan` has the address and the id of every row. `lookup` has those of the rows at `address`.
absl::Status CheckAddress(int64_t address, const SqlResult& scan, const SqlResult& lookup) {
  std::vector<std::vector<std::optional<std::string>>> rows;
  for (const auto& row : scan.rows) {
    if (row.at(0) == absl::StrCat(address)) rows.push_back(row);
  }
  if (rows.size() > 1 || (rows.empty() && address <= kSettledAddresses))
    return BrokenAddress(absl::StrCat(rows.size(), " rows have the address ", address));
  if (rows == lookup.rows) return absl::OkStatus();
  return BrokenAddress(absl::StrCat("a lookup of the address ", address, " differs from a scan"));
}

}  // namespace

Task<absl::Status> SqlAddresses::Open() {
  const std::string buckets = absl::StrCat("buckets = ", options_.buckets);
  std::string text = absl::Substitute(
      "CREATE TABLE IF NOT EXISTS members (region text, id int, address int, visits int, "
      "PRIMARY KEY (region, id)$0, UNIQUE (address) WITH (across_partitions = true$1)) "
      "PARTITION BY LIST (region);",
      options_.buckets > 0 ? " WITH (" + buckets + ")" : "",
      options_.buckets > 0 ? ", " + buckets : "");
  for (const std::string& region : options_.regions) {
    absl::SubstituteAndAppend(&text,
                              "CREATE TABLE IF NOT EXISTS \"members_$0\" PARTITION OF members "
                              "FOR VALUES IN ('$0') WITH (placement = '$0');",
                              region);
  }
  PatientClient client(&connector_, options_.patience);
  CO_RETURN_IF_ERROR((co_await client.Run(text)).status());
  for (int64_t address = 1; address <= kSettledAddresses; ++address) {
    text = absl::Substitute(kInsertMember, address, SomeRegion(), address);
    CO_RETURN_IF_ERROR((co_await client.Run(text + " ON CONFLICT DO NOTHING")).status());
  }
  co_return absl::OkStatus();
}

std::string SqlAddresses::SomeRegion() {
  const int64_t index = random_.Uniform(0, std::ssize(options_.regions) - 1);
  return options_.regions[static_cast<size_t>(index)];
}

SqlAddresses::Request SqlAddresses::SomeSettledRequest() {
  Request request{.settled = random_.Uniform(1, kSettledAddresses)};
  const double kind = random_.Fraction();
  if (kind < 0.45) {
    request.text = absl::StrCat(kMoveMember, " RETURNING id");
    request.count = &figures_.moved;
  } else if (kind < 0.6) {
    request.text = "SELECT id FROM members WHERE address = $0";
  } else if (kind < 0.75) {
    request.text = "SELECT id FROM members WHERE address = $0 FOR UPDATE";
  } else if (kind < 0.9) {
    request.text = absl::StrCat(kInsertMember, kOrVisitMember, " RETURNING id");
  } else {
    // The new id is never the settled one, so 23505 is the only right answer.
    request.text = absl::StrCat(kInsertMember, " RETURNING id");
    request.may_be_taken = true;
  }
  request.text = absl::Substitute(request.text, request.settled, SomeRegion(), ++last_id_);
  return request;
}

SqlAddresses::Request SqlAddresses::SomeCompetingRequest() {
  Request request;
  const int64_t address = random_.Uniform(kSettledAddresses + 1, kAllAddresses);
  const double kind = random_.Fraction();
  if (kind < 0.25) {
    request = {.text = kInsertMember, .may_be_taken = true, .count = &figures_.taken};
  } else if (kind < 0.4) {
    request.text = absl::StrCat(kInsertMember, kOrVisitMember);
  } else if (kind < 0.65) {
    const int64_t other = random_.Uniform(1, kAllAddresses);
    request = {.text = absl::StrCat("UPDATE members SET address = ", other, " WHERE address = $0"),
               .may_be_taken = other != address,
               .count = &figures_.taken};
  } else if (kind < 0.75) {
    request.text = kMoveMember;
  } else {
    // The sum keeps the planner from trusting the key, so a second row would show.
    request.text = "DELETE FROM members WHERE address + 0 = $0";
  }
  request.text =
      absl::Substitute(request.text + " RETURNING id", address, SomeRegion(), ++last_id_);
  return request;
}

Task<absl::Status> SqlAddresses::Submit(PatientClient* client, Request request) {
  std::string text = request.text;
  const bool in_block = random_.Chance(0.6);
  if (in_block) {
    const std::string begin = BeginAt(SomeIsolation(SqlLevels::kMixed, &random_));
    text = absl::StrCat(begin, "; ", text, "; COMMIT");
  }
  auto results = co_await client->RunOnce("SET isochron.isolation_levels = on");
  const runtime::MonotonicTime sent = runtime::Now();
  if (results.ok()) results = co_await client->RunOnce(text);
  if (!results.ok()) {
    const absl::Status& error = results.status();
    if (IsBroken(error)) co_return absl::OkStatus();
    // The client's own ROLLBACK may have been cancelled.
    CO_RETURN_IF_ERROR((co_await client->Run("ROLLBACK")).status());
    if (IsPassing(error)) co_return absl::OkStatus();
    if (!request.may_be_taken || !sql::HasState(error, sql::sqlstate::kUniqueViolation))
      co_return BrokenAddress(absl::StrCat(text, " fails: ", std::string(error.message())));
    ++figures_.refused;
    co_return absl::OkStatus();
  }
  const auto& rows = results->at(in_block ? 1 : 0).rows;
  if (rows.size() > 1 || (rows.empty() && request.settled != 0))
    co_return BrokenAddress(absl::StrCat(text, " finds ", rows.size(), " rows"));
  if (request.settled != 0 && rows[0].at(0) != absl::StrCat(request.settled))
    co_return BrokenAddress(absl::StrCat(text, " gives the address to a second row"));
  if (request.settled != 0 && runtime::Now() - sent < kLookupAtHomeMax) ++figures_.at_home;
  if (request.count != nullptr) *request.count += rows.size();
  co_return absl::OkStatus();
}

Task<absl::Status> SqlAddresses::Audit(PatientClient* client) {
  std::string text = "BEGIN READ ONLY;";
  for (int64_t address = 1; address <= kAllAddresses; ++address)
    absl::StrAppend(&text, "SELECT address, id FROM members WHERE address = ", address, ";");
  // The column `visits` is in no index, so this query reads the rows themselves.
  text += "SELECT address, id FROM members WHERE visits >= 0; COMMIT";
  CO_ASSIGN_OR_RETURN(const std::vector<SqlResult> results, co_await client->Run(text));
  for (int64_t address = 1; address <= kAllAddresses; ++address) {
    CO_RETURN_IF_ERROR(CheckAddress(address, results.at(kAllAddresses + 1),
                                    results.at(static_cast<size_t>(address))));
  }
  co_return absl::OkStatus();
}

// The new partition has one row, whose address another partition may have or take meanwhile.
Task<absl::Status> SqlAddresses::AttachAndDrop(PatientClient* client) {
  const int64_t id = ++last_id_;
  const std::string name = absl::StrCat("annex_", id);
  const std::string create =
      absl::Substitute("CREATE TABLE $0 (LIKE members); INSERT INTO $0 VALUES ('$0', $1, $2, 0)",
                       name, id, random_.Uniform(kSettledAddresses, kAllAddresses));
  auto done = co_await client->RunOnce(create);
  if (done.ok()) {
    done = co_await client->RunOnce(
        absl::Substitute("ALTER TABLE members ATTACH PARTITION $0 FOR VALUES IN ('$0')", name));
  }
  if (done.ok()) {
    CO_RETURN_IF_ERROR(co_await Audit(client));
  } else if (!IsBroken(done.status()) && !IsPassing(done.status()) &&
             !sql::HasState(done.status(), sql::sqlstate::kUniqueViolation)) {
    co_return done.status();
  }
  co_return (co_await client->Run("DROP TABLE IF EXISTS " + name)).status();
}

Task<void> SqlAddresses::RunWriter() {
  PatientClient client(&connector_, options_.patience);
  while (working() && (co_await runtime::SleepFor(random_.Exponential(150ms))).ok()) {
    Request request = random_.Chance(0.4) ? SomeSettledRequest() : SomeCompetingRequest();
    failure_.Update(co_await Submit(&client, std::move(request)));
  }
}

Task<void> SqlAddresses::RunAuditor() {
  while (working() && (co_await runtime::SleepFor(random_.Exponential(400ms))).ok()) {
    // Each new client has the next node, so that all regions are home in turn.
    PatientClient client(&connector_, options_.patience);
    failure_.Update(co_await Audit(&client));
  }
}

Task<void> SqlAddresses::RunAttacher() {
  PatientClient client(&connector_, options_.patience);
  while ((co_await runtime::SleepFor(random_.Uniform(2s, 8s))).ok() && working())
    failure_.Update(co_await AttachAndDrop(&client));
}

Task<absl::Status> SqlAddresses::Work() {
  runtime::TaskScope scope(runtime::Executor::Current(), co_await runtime::CurrentCancelScope());
  for (int i = 0; i < options_.writers; ++i) scope.Spawn(RunWriter());
  scope.Spawn(RunAuditor());
  scope.Spawn(RunAttacher());
  co_await scope.Join();
  co_return failure_;
}

Task<absl::Status> SqlAddresses::Close() {
  PatientClient client(&connector_, options_.patience);
  co_return co_await Audit(&client);
}

}  // namespace workload
